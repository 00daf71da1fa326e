// SPDX-License-Identifier: Apache-2.0
#include "drivers/wire/caller.hpp"

#include <algorithm>

#include "core/caller_name.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::drivers::wire {

namespace {

constexpr std::size_t kMaxCallerBytes = 1024;

bool is_visible_ascii(unsigned char c) { return c > 0x20 && c < 0x7f; }

bool fits_caller_header(std::string_view text) {
  return text.size() <= kMaxCallerBytes && std::ranges::all_of(text, is_visible_ascii);
}

std::string with_minimal_escapes(std::string_view encoded) {
  std::string text;
  while (!encoded.empty()) {
    const auto byte = runtime::leading_escape(encoded).value_or('%');
    const bool decodes = byte != '%' && is_visible_ascii(static_cast<unsigned char>(byte));
    text += decodes ? byte : encoded.front();
    encoded.remove_prefix(decodes ? 3 : 1);
  }
  return text;
}

}  // namespace

CallerHeaders split_caller(std::string_view caller) {
  std::string_view roles;
  if (const auto at = caller.find(core::kRolesSeparator); at != caller.npos && caller.starts_with("user:")) {
    roles = caller.substr(at + 1);
    caller = caller.substr(0, at);
  }
  if (!fits_caller_header(caller) || !fits_caller_header(roles)) return {};
  const auto name = core::caller_name(caller);
  return {.name = std::string(name),
          .email = with_minimal_escapes(caller.substr(std::min(name.size() + 1, caller.size()))),
          .roles = std::string(roles)};
}

CallerHeaders caller_for_service(const core::Request& request, const core::CallContext& context) {
  if (context.caller.empty()) return {};
  const auto action = std::string_view(request.action).substr(0, request.action.find('@'));
  const bool is_built_in = core::find_action(action) || action.contains('.');
  return is_built_in ? CallerHeaders() : split_caller(context.caller);
}

bool needs_admin_token(const core::Request& request, const core::CallContext& context) {
  return core::is_administrative(request.action) || context.caller == "admin" || context.caller == "service" ||
         request.id.str().starts_with('~');
}

}  // namespace flexi::drivers::wire
