// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/addresses/placeholders.hpp"

#include <cctype>
#include <string>
#include <string_view>

#include "apps/flows/addresses/address_template.hpp"
#include "apps/flows/endpoints.hpp"
#include "runtime/config/masked_template.hpp"

namespace flexi::apps {

namespace {

/// @return the first one that cannot be a percent-encoded byte; empty: there is none
std::string find_placeholder(const std::string& name) {
  for (auto at = name.find('%'); at != name.npos; at = name.find('%', at + 1)) {
    const char letter = name[at + 1];
    if (letter == '{') return "%{…}";
    const bool is_date = letter == 'F' && !std::isxdigit(static_cast<unsigned char>(name[at + 2]));
    if (is_date || std::string_view("YymH").find(letter) != std::string_view::npos) return name.substr(at, 2);
  }
  return {};
}

}  // namespace

void diagnose_placeholders(const runtime::NamedAddress& entry, const core::Diagnostics& diagnostics) {
  for (const auto& [name, value] : entry.headers)
    if (runtime::has_template(value))
      diagnostics.report("placeholder-literal"_code, "the header " + name + " is sent with its {{ … }} unchanged",
                         "to compute a message's header, use the step `header`");
  const auto endpoint = drivers::Endpoint::parse(sample_address(entry.url));
  const auto placeholder = endpoint ? find_placeholder(endpoint.value().path) : "";
  if (placeholder.empty()) return;
  diagnostics.report("placeholder-literal"_code, placeholder + " is not replaced, and is part of the name",
                     "in a destination, write {{ $.field }} or {{ format_time(accepted_at(), '%Y-%m-%d') }}");
}

}  // namespace flexi::apps
