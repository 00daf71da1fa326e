// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/config/options.hpp"

namespace flexi::runtime {

/// Where settings come from, weakest first: defaults, file, environment, flags.
struct ConfigSources {
  std::optional<std::string> file_name{};          ///< for messages
  std::optional<std::string> toml{};               ///< the file's text
  std::map<std::string, std::string> environment;  ///< the process's
  std::vector<std::pair<std::string, std::string>> flags;  ///< {"http-listen", "127.0.0.1:0"}
};

/// Fills the described options from all sources. What is given empty is not set, unless empty is a value of it.
/// @param warnings  gets what was read, and may be meant otherwise
/// @param origins   gets, by key, where each value that was given stands: a file, a variable, a flag
/// @return every problem at once: unknown keys (with the nearest known one), wrong types, bad values; empty: none.
///         An unknown FLEXI_ variable is a problem too; other variables are not ours.
Problems read_config(const Describe& describe, const ConfigSources& sources, Problems* warnings = nullptr, std::map<std::string, std::string>* origins = nullptr);

/// The effective settings as a TOML file with their comments. A secret that is set is a comment, so that the file
/// can be read beside whatever gives the secret.
/// @param audience  only the settings of this one, else all
std::string print_config(const Describe& describe, std::optional<Audience> audience = std::nullopt);

struct SettingInfo {
  std::string flag;      ///< "http-listen"
  std::string env;       ///< "FLEXI_HTTP_LISTEN"
  std::string also_env;  ///< the contract's name of the same; empty: it has none
  std::string key;       ///< "http.listen"
  std::string doc, group_doc;
  std::string value;    ///< as it stands now, as text
  std::string allowed;  ///< "1 to 100"; empty: whatever its type holds
  Audience audience = Audience::advanced;
  bool is_bool = false;
  bool is_secret = false;
};
/// All described settings, for --help, shell completion and the manual.
std::vector<SettingInfo> list_settings(const Describe& describe);

/// The process's environment.
std::map<std::string, std::string> process_environment();

}  // namespace flexi::runtime
