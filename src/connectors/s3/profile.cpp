// SPDX-License-Identifier: Apache-2.0
#include "connectors/s3/profile.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::connectors::s3 {

namespace {

core::Result<void> read_profile_file(const std::string& path, const std::string& section, Profile& profile) {
  constexpr std::size_t kMaxFileBytes = 4 << 20;
  if (::access(runtime::expand_home(path).c_str(), F_OK) != 0) return core::ok();
  FLEXI_TRY(const auto text, runtime::read_text_file(path, kMaxFileBytes, runtime::OtherBytes::keep));
  read_section(text, section, profile);
  return core::ok();
}

}  // namespace

std::string variable(const char* name, std::string otherwise) {
  const char* value = std::getenv(name);
  return value && *value ? value : std::move(otherwise);
}

void read_section(std::string_view text, std::string_view section, Profile& profile) {
  bool is_wanted = false;
  for (auto setting_indent = text.npos; !text.empty();) {
    const auto raw = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(std::min(raw.size() + 1, text.size()));
    const auto line = runtime::trimmed(raw);
    const auto indent = raw.find_first_not_of(" \t"), equals = line.find('=');
    if (line.starts_with('#') || line.starts_with(';')) continue;
    if (line.starts_with('[')) {
      is_wanted = runtime::trimmed(line.substr(1, line.find(']') - 1)) == section;
      setting_indent = text.npos;
    } else if (is_wanted && equals != line.npos && indent <= setting_indent) {
      profile[runtime::in_lower_case(runtime::trimmed(line.substr(0, equals)))] =
          runtime::trimmed(line.substr(equals + 1));
      setting_indent = indent;
    }
  }
}

core::Result<Profile> load_profile(std::string name) {
  if (name.empty()) name = variable("AWS_PROFILE", "default");
  const auto config = variable("AWS_CONFIG_FILE", "~/.aws/config"),
             credentials = variable("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials");
  Profile profile;
  FLEXI_TRY(read_profile_file(config, name == "default" ? name : "profile " + name, profile));
  FLEXI_TRY(read_profile_file(credentials, name, profile));
  if (profile.empty() && name != "default")
    return core::invalid_argument("the profile " + name + " is in neither " + config + " nor " + credentials);
  return profile;
}

}  // namespace flexi::connectors::s3
