// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/provider_options.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::mysql {

namespace {

struct TlsMode {
  std::string_view name;
  std::string_view spellings;  ///< as simplified_option() gives them, between spaces
};

/// From the weakest to the strictest.
constexpr TlsMode kTlsModes[] = {
    {"disable", " sslmode=disable sslmode=disabled sslmode=none ssl=false usessl=false tls=false ssldisabled=true "},
    {"prefer", " sslmode=prefer sslmode=preferred tls=preferred "},
    {"require", " sslmode=require sslmode=required ssl=true usessl=true requiressl=true tls=skipverify "
                R"(sslaccept=acceptinvalidcerts ssl={"rejectunauthorized":false} )"},
    {"verify-ca", " sslmode=verifyca sslverifycert=true verifyservercertificate=true "},
    {"verify-full", " sslmode=verifyfull sslmode=verifyidentity sslaccept=strict sslverifyidentity=true tls=true "
                    R"(sslverifyservercert=true ssl={"rejectunauthorized":true} )"}};

constexpr std::string_view kNeedlessOptions =
    " charset=utf8mb4 servertimezone=utc requiressl=false verifyservercertificate=false sslverifycert=false "
    "sslverifyidentity=false ssldisabled=false ";

std::string simplified_option(std::string_view text) {
  auto simple = runtime::in_lower_case(text);
  std::erase_if(simple, [](char c) { return c == '-' || c == '_' || c == ' '; });
  return simple;
}

std::string own_option_name(const std::string& name) {
  const auto simple = simplified_option(name);
  if (simple == "sslca") return "sslrootcert";
  return simple == "sslcert" || simple == "sslkey" ? simple : name;
}

}  // namespace

drivers::Endpoint with_own_option_names(drivers::Endpoint endpoint) {
  const TlsMode* strictest = nullptr;
  const auto given = std::exchange(endpoint.options, {});
  for (const auto& [name, value] : given) {
    const auto word = " " + simplified_option(name + "=" + value) + " ";
    const auto is_in = [&word](std::string_view list) { return list.contains(word); };
    if (name == "reconnect" || is_in(kNeedlessOptions)) continue;
    const auto* mode = std::ranges::find_if(kTlsModes, is_in, &TlsMode::spellings);
    if (mode == std::end(kTlsModes)) endpoint.options.emplace_back(own_option_name(name), value);
    else if (!strictest || mode > strictest) strictest = mode;
  }
  if (strictest) endpoint.options.emplace_back("sslmode", strictest->name);
  return endpoint;
}

}  // namespace flexi::connectors::mysql
