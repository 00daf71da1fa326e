// SPDX-License-Identifier: Apache-2.0
#include "apps/config/settings_page.hpp"

#include <algorithm>

#include "apps/config/settings.hpp"

namespace flexi::apps {

namespace {

using runtime::Audience;
using runtime::SettingInfo;

constexpr const char* kIntroduction = R"(# Settings

<!-- Written by `make settings`: change the descriptions beside the fields, in src/. -->

Every setting of the program, as everything in one process has it. [Configuration](configuration.md) says how values are written and which source wins.

- The key `http.listen` is `listen` below `[http]` in `flexiconnect.toml`. Below it stand its variable and its flag. A secret has no flag, because others could read it there; its variable
  with `_FILE` behind it names a file that holds it.
- **Bold** are the settings that most people need: `flexiconnect print-config --common` prints them. Those in *italics* have a default that suits everybody.
- A service that runs alone has some other defaults: `flexiconnect print-config --role broker` prints those of the broker.
)";

/// What would end a cell, or be taken for a tag.
std::string in_cell(std::string_view text) {
  std::string cell;
  for (const char c : text) {
    if (c == '|' || c == '<' || c == '>' || c == '*') cell += '\\';
    cell += c;
  }
  return cell;
}

std::string in_code(const std::string& text) { return "`" + text + "`"; }

std::string name_of(const SettingInfo& setting) {
  const auto key = in_code(setting.key);
  if (setting.audience == Audience::everyday) return "**" + key + "**";
  return setting.audience == Audience::internal ? "*" + key + "*" : key;
}

std::string row_of(const SettingInfo& setting) {
  std::string names = name_of(setting) + "<br>" + in_code(setting.env);
  if (!setting.also_env.empty()) names += " or " + in_code(setting.also_env);
  if (!setting.is_secret) names += "<br>" + in_code("--" + setting.flag);
  const auto usual = setting.value.empty() || setting.is_secret ? "" : in_code(setting.value);
  return "| " + names + " | " + usual + " | " + in_cell(setting.allowed) + " | " + in_cell(setting.doc) + " |\n";
}

struct Group {
  std::string path, text;
};

/// A group's own settings may stand behind those of a group within it.
std::string& text_of_group(std::vector<Group>& groups, const SettingInfo& setting) {
  const auto dot = setting.key.rfind('.');
  const auto path = dot == std::string::npos ? "" : setting.key.substr(0, dot);
  const auto known = std::find_if(groups.begin(), groups.end(), [&](const Group& group) { return group.path == path; });
  if (known != groups.end()) return known->text;
  const auto heading = path.empty() ? "The whole process\n" : path + "\n\n" + setting.group_doc + ".\n";
  return groups.emplace_back(Group{path, "\n## " + heading + "\n| setting | default | allowed | |\n|---|---|---|---|\n"}).text;
}

}  // namespace

std::string settings_page() {
  Settings settings;
  settings.actions.try_emplace("NAME");
  std::vector<Group> groups;
  for (const auto& setting : runtime::list_settings([&](runtime::OptionVisitor& v) { settings.describe(v); }))
    text_of_group(groups, setting) += row_of(setting);
  std::string page = kIntroduction;
  for (const auto& group : groups) page += group.text;
  return page;
}

}  // namespace flexi::apps
