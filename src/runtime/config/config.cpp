// SPDX-License-Identifier: Apache-2.0
#include "runtime/config/config.hpp"

#include <unistd.h>

#include <array>
#include <charconv>
#include <set>
#include <sstream>
#include <toml++/toml.h>

#include "runtime/config/config_fields.hpp"
#include "runtime/config/spelling.hpp"
#include "runtime/config/toml_advice.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/config/units.hpp"
#include "runtime/text/text_file.hpp"

extern char** environ;

namespace flexi::runtime {

namespace {

using std::chrono::milliseconds;

template <class Number>
bool parse_number(std::string_view text, Number& value) {
  auto [end, ec] = std::from_chars(text.data(), text.data() + text.size(), value);
  return ec == std::errc() && end == text.data() + text.size() && !text.empty();
}

constexpr const char* kFileSuffix = "_FILE";  // of the variable that names a file with a secret

/// A number of bytes, which may have a unit.
struct Size {
  std::int64_t& bytes;
};

/// A number of KiB, which may be given as a size.
struct Kibibytes {
  std::int64_t& count;
};

/// Text as the environment and flags give it, into the field's type; else what would be right.
const char* assign(std::string_view text, std::string& value) { return value = text, nullptr; }
const char* assign(std::string_view text, bool& value) {
  const auto flag = parse_switch(text);
  return flag ? (value = *flag, nullptr) : "must be true or false";
}
const char* assign(std::string_view text, std::int64_t& value) { return parse_number(text, value) ? nullptr : "must be an integer"; }
const char* assign(std::string_view text, double& value) { return parse_number(text, value) ? nullptr : "must be a number"; }
const char* assign(std::string_view text, milliseconds& value) {
  const auto time = parse_duration(text);
  return time ? (value = *time, nullptr) : "must be a duration such as 250ms, 5s, 10m, 24h or 30d, at most 36500d";
}
const char* assign(std::string_view text, Size& value) {
  const auto size = parse_size(text);
  return size ? (value.bytes = *size, nullptr) : "must be a size such as 64KiB, 500MB or 2GiB, or a number of bytes";
}
const char* assign(std::string_view text, Kibibytes& value) {
  if (parse_number(text, value.count)) return nullptr;
  const auto size = parse_size(text);
  return size ? (value.count = *size / 1024, nullptr) : "must be a number of KiB, or a size such as 64MiB";
}
const char* assign(std::string_view text, std::vector<std::string>& value) { return value = parse_list(text), nullptr; }
const char* assign(std::string_view text, std::vector<NamedAddress>& value) { return value = unnamed_addresses(parse_list(text)), nullptr; }

/// The same from a TOML node.
const char* assign(const toml::node& node, std::string& value) {
  auto text = node.value_exact<std::string>();
  return text ? (value = *text, nullptr) : "must be a string in quotes";
}
const char* assign(const toml::node& node, bool& value) {
  auto flag = node.value_exact<bool>();
  return flag ? (value = *flag, nullptr) : "must be true or false";
}
const char* assign(const toml::node& node, std::int64_t& value) {
  auto number = node.value_exact<std::int64_t>();
  return number ? (value = *number, nullptr) : "must be an integer";
}
const char* assign(const toml::node& node, double& value) {
  auto number = node.value<double>();
  return number && node.is_number() ? (value = *number, nullptr) : "must be a number";
}
/// A time or a size: a number, or text with its unit.
std::string quantity_text(std::string_view text) { return std::string(text); }
std::string quantity_text(const toml::node& node) {
  const auto number = node.value_exact<std::int64_t>();
  return number ? std::to_string(*number) : "?";
}
const char* assign(const toml::node& node, milliseconds& value) { return assign(std::string_view(quantity_text(node)), value); }
const char* assign(const toml::node& node, Kibibytes& value) { return assign(node, value.count); }
const char* assign(const toml::node& node, Size& value) { return assign(std::string_view(quantity_text(node)), value); }
const char* assign(const toml::node& node, std::vector<std::string>& value) {
  const char* wrong = "must be a list of strings, e.g. [\"a\", \"b\"]";
  auto* array = node.as_array();
  if (!array) return wrong;
  std::vector<std::string> items;
  for (auto& item : *array) {
    auto text = item.value_exact<std::string>();
    if (!text) return wrong;
    items.push_back(*text);
  }
  value = std::move(items);
  return nullptr;
}
void flatten(const std::string& key, const toml::node& node, NamedAddress::Pairs& settings) {
  if (const auto* table = node.as_table()) {
    for (auto& [name, inner] : *table) flatten(key + "." + std::string(name.str()), inner, settings);
    return;
  }
  std::ostringstream text;
  node.visit([&text](auto& value) { text << toml::toml_formatter(value, toml::format_flags::allow_unicode_strings); });
  settings.emplace_back(key, text.str());
}
const char* assign_headers(const toml::node& node, NamedAddress::Pairs& headers) {
  const char* wrong = "has an entry whose headers are not a table of strings, e.g. headers = { X-Api-Key = \"${API_KEY}\" }";
  if (!node.is_table()) return wrong;
  for (auto& [name, value] : *node.as_table())
    if (assign(value, headers.emplace_back(name.str(), "").second)) return wrong;
  return nullptr;
}
const char* assign(const toml::node& node, std::vector<NamedAddress>& value) {
  const char* wrong = "must be a list of strings or tables, e.g. [\"file:a.jsonl\", { name = \"b\", url = \"file:b.jsonl\" }]";
  auto* array = node.as_array();
  if (!array) return wrong;
  std::vector<NamedAddress> entries;
  for (auto& item : *array) {
    auto& entry = entries.emplace_back();
    auto* table = item.as_table();
    if (!table) {
      if (assign(item, entry.url)) return wrong;
      continue;
    }
    for (auto& [key, given] : *table) {
      auto* field = key == "url" ? &entry.url : key == "name" ? &entry.name : key == "renamed_from" ? &entry.renamed_from : nullptr;
      if (key == "headers") {
        if (auto* why = assign_headers(given, entry.headers)) return why;
      } else if (!field) {
        flatten(std::string(key.str()), given, entry.settings);
      } else if (assign(given, *field)) return "has an entry whose name, url or renamed_from is not a string in quotes";
    }
    if (entry.url.empty()) return "has an entry without url";
  }
  value = std::move(entries);
  return nullptr;
}

/// Compose and .env files leave what is not set empty.
bool is_empty(std::string_view text) { return text.empty(); }
bool is_empty(const toml::node& node) {
  const auto* list = node.as_array();
  return list ? list->empty() : node.value_exact<std::string>() == "";
}

/// By what a key ends in, as a size by "bytes".
bool is_path(std::string_view key) { return key.ends_with("_file") || key.ends_with("_dir") || key.ends_with("directory"); }
bool is_address(std::string_view key) { return key.ends_with("dsn") || key.ends_with("uri") || key.ends_with("url"); }

/// What only a shell, or a file of variables, would understand; and words in capitals.
void tidy(std::string& value, std::string_view key, const OptionVisitor::Extra& extra) {
  if (extra.one_of) value = in_lower_case(value);
  if (is_address(key)) value = unquoted(value);
  if (is_path(key)) value = expand_home(value);
}
void tidy(auto&, std::string_view, const OptionVisitor::Extra&) {}

bool is_hidden(const std::string& value) { return value == kHidden; }
bool is_hidden(const auto&) { return false; }

template <class Value>
constexpr bool kIsText = std::is_same_v<Value, std::string> || std::is_same_v<Value, std::vector<std::string>> || std::is_same_v<Value, std::vector<NamedAddress>>;

std::string unknown(const std::string& name, const std::set<std::string>& known) {
  const auto* nearest = nearest_name(name, known);
  return nearest ? "is not a known setting; did you mean " + *nearest + "?" : "is not a known setting; print-config lists them all";
}

class Reader final : public EachField<Reader> {
 public:
  Reader(const ConfigSources& sources, const toml::table& file) : sources_(sources), file_(file) {}

  void visit(const std::string& key, auto& value, std::string_view, const Extra& extra) { read(key, value, extra); }
  void visit(const std::string& key, std::int64_t& value, std::string_view, const Extra& extra) {
    Size size{value};
    Kibibytes kib{value};
    if (key.ends_with("bytes")) read(key, size, extra);
    else if (key.ends_with("_kib")) read(key, kib, extra);
    else read(key, value, extra);
  }

  void find_unknown() {
    find_unknown_in(file_, "");
    for (auto& [name, text] : sources_.environment)
      if (name.starts_with("FLEXI_") && !envs_.contains(name)) problems.push_back({name, unknown(name, envs_)});
    for (auto& [flag, text] : sources_.flags)
      if (!flags_.contains(flag)) problems.push_back({"--" + flag, unknown(flag, flags_)});
  }

  Problems problems, warnings;
  std::map<std::string, std::string> origins;

 protected:
  std::vector<std::string> section_names(std::string_view key, std::string_view signs) override {
    const auto table = absolute(key);
    tables_.insert(table);
    std::vector<std::string> names;
    if (auto* sections = file_.at_path(table).as_table())
      for (auto& [name, node] : *sections)
        if (node.is_table() && is_section_name(name.str())) names.emplace_back(name.str());
    for (auto& sign : parse_list(signs)) add_sections_of_environment(table, sign, names);
    return names;
  }

 private:
  static bool is_section_name(std::string_view name) {
    return !name.empty() && std::all_of(name.begin(), name.end(), [](unsigned char c) { return std::isalnum(c) || c == '-' || c == '_'; });
  }
  void add_sections_of_environment(const std::string& table, std::string_view sign, std::vector<std::string>& names) {
    // In capitals a name's dash and underscore are the same: what the file has goes before a new one.
    const auto before = env_name(table) + "_", after = "_" + upper(sign, '_');
    for (auto& [variable, text] : sources_.environment) {
      if (!variable.starts_with(before)) continue;
      if (text.empty()) envs_.insert(variable);  // known, and not set
      if (text.empty() || !variable.ends_with(after) || variable.size() <= before.size() + after.size()) continue;
      auto name = variable.substr(before.size(), variable.size() - before.size() - after.size());
      if (std::any_of(names.begin(), names.end(), [&](auto& known) { return upper(known, '_') == name; })) continue;
      for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
      if (is_section_name(name)) names.push_back(name);
    }
  }
  void read(const std::string& key, auto& value, const Extra& extra) {
    keys_.insert(key);
    envs_.insert(env_name(key));
    if (extra.secret) envs_.insert(env_name(key) + kFileSuffix);
    const Field field{key, extra};
    if (auto node = file_.at_path(key)) take({key, in_file(), sources_.file_name.value_or("configuration")}, *node.node(), value, field);
    // The contract's own name is weaker than ours: it may be set for another program.
    if (extra.also_env) from_environment(extra.also_env, value, field);
    from_environment(env_name(key), value, field);
    if (extra.secret && is_hidden(value))
      problems.push_back({key, "is \"***\", which earlier versions printed in a secret's place: set the secret itself"});
    if (extra.secret) return;  // other users could read a secret flag in the process list
    flags_.insert(flag_name(key));
    for (auto& [flag, text] : sources_.flags)
      if (flag == flag_name(key)) take({"--" + flag, ", not \"" + text + "\"", "--" + flag}, std::string_view(text), value, field);
  }

  struct Field {
    const std::string& key;
    const Extra& extra;
    /// Blanks and quotes around a password may be its own.
    bool is_password() const { return extra.secret && !is_address(key); }
  };
  /// Where a value stands, what a message says of that in the end, and what one that names the key says.
  struct Place {
    std::string path, more, origin;
  };
  /// Text as it was typed, in whatever source.
  void take(const Place& place, std::string_view given, auto& value, const Field& field) {
    const auto plain = unquoted(given);
    if (field.is_password() && plain != given) warnings.push_back({place.path, "is surrounded by spaces or quotes, which are treated as part of the password"});
    const auto text = field.is_password() ? std::string(given) : plain;
    set(place, std::string_view(text), value, field);
  }
  template <class Value>
  void take(const Place& place, const toml::node& given, Value& value, const Field& field) {
    const auto text = given.value_exact<std::string>();
    if (text && !std::is_same_v<Value, std::string>) take(place, std::string_view(*text), value, field);
    else set(place, given, value, field);
  }
  template <class Value>
  void set(const Place& place, const auto& given, Value& value, const Field& field) {
    const auto& extra = field.extra;
    const bool is_explicit = extra.unset && std::is_same_v<decltype(given), const toml::node&>;  // `[]` in the file, unlike an empty variable
    if (is_empty(given) && (!kIsText<Value> || (extra.never_empty && !is_explicit))) return;
    constexpr bool is_time = std::is_same_v<Value, milliseconds>;
    if constexpr (is_time || std::is_same_v<Value, Size>) {
      const auto digits = quantity_text(given);
      const auto number = extra.least_bare > 0 ? number_without_unit(digits).value_or(0) : 0;
      if (number > 0 && number < extra.least_bare) return problems.push_back({place.path, "must have a unit: " + readings(digits, is_time) + place.more});
      if (is_time && number > 0) warnings.push_back({place.path, "has no unit, and is read as milliseconds: write " + digits + "ms" + place.more});
    }
    if constexpr (std::is_same_v<Value, std::vector<std::string>> && std::is_same_v<decltype(given), const std::string_view&>) {
      value = parse_list(given, extra.continues);
      return accept(place.origin, value, field);
    }
    if (auto* wrong = assign(given, value)) problems.push_back({place.path, wrong + place.more});
    else accept(place.origin, value, field);
  }
  void accept(const std::string& origin, auto& value, const Field& field) {
    tidy(value, field.key, field.extra);
    origins[field.key] = origin;
  }
  static std::string readings(const std::string& digits, bool is_time) {
    std::string all;
    for (std::string unit : is_time ? std::array{"d", "h", "s", "ms"} : std::array{"GB", "MB", "KB", "B"}) all += (all.empty() ? "" : ", ") + digits + unit;
    return all;
  }

  void from_environment(const std::string& name, auto& value, const Field& field) {
    if (field.extra.secret && from_secret_file(name, value, field)) return;
    if (auto it = sources_.environment.find(name); it != sources_.environment.end()) take({name, " (environment)", name}, std::string_view(it->second), value, field);
  }
  /// NAME_FILE names a file with the secret, which is how Docker and Kubernetes hand them out.
  /// @return whether there is one, be it a wrong one
  bool from_secret_file(const std::string& name, auto& value, const Field& field) {
    const auto variable = name + kFileSuffix;
    const auto text_at = [&](const std::string& which) {
      auto it = sources_.environment.find(which);
      return it == sources_.environment.end() ? std::string() : it->second;
    };
    const auto file = text_at(variable);
    if (file.empty()) return false;
    const auto wrong = [&](const std::string& why) { return problems.push_back({variable, why}), true; };
    if (!text_at(name).empty()) return wrong("conflicts with " + name + ": set only one of them");
    const auto secret = read_secret_file(file);
    if (!secret) return wrong(secret.error().message);
    if (auto* why = assign(std::string_view(secret.value()), value)) return wrong(why);
    accept(variable, value, field);
    return true;
  }
  void find_unknown_in(const toml::table& table, const std::string& prefix) {
    for (auto& [name, node] : table) {
      const auto key = prefix + std::string(name.str());
      if (!prefix.empty() && tables_.contains(prefix.substr(0, prefix.size() - 1)) && !is_section_name(name.str())) {
        problems.push_back({key, "a name may contain only letters, digits, - and _" + in_file()});
        continue;
      }
      const auto first_inside = keys_.lower_bound(key + ".");
      const bool is_group = tables_.contains(key) || (first_inside != keys_.end() && first_inside->starts_with(key + "."));
      if (auto* inner = node.as_table(); inner && is_group) find_unknown_in(*inner, key + ".");
      else if (!keys_.contains(key)) problems.push_back({key, unknown(key, keys_near(prefix)) + in_file()});
    }
  }
  /// In a section that the user names, only its own keys: there may be thousands of such sections.
  std::set<std::string> keys_near(const std::string& prefix) const {
    const auto table_end = prefix.find('.'), section_end = prefix.find('.', table_end + 1);
    if (section_end == prefix.npos || !tables_.contains(prefix.substr(0, table_end))) return keys_;
    const auto section = prefix.substr(0, section_end);
    return {keys_.lower_bound(section + "."), keys_.lower_bound(section + "/")};
  }
  std::string in_file() const { return sources_.file_name ? " (" + *sources_.file_name + ")" : ""; }

  const ConfigSources& sources_;
  const toml::table& file_;
  std::set<std::string> keys_, envs_, flags_;
  std::set<std::string> tables_;  ///< whose sections the user names
};

}  // namespace

std::vector<NamedAddress> unnamed_addresses(const std::vector<std::string>& urls) {
  std::vector<NamedAddress> entries;
  for (auto& url : urls) entries.push_back({.url = url});
  return entries;
}

Problems read_settings(const NamedAddress& entry, const Describe& describe) {
  std::string text;
  std::set<std::string> known{"name", "url", "renamed_from", "headers"};
  for (auto& setting : list_settings(describe)) known.insert(setting.key);
  for (auto& [key, value] : entry.settings) {
    const auto* nearest = nearest_name(key, known);
    if (!known.contains(key)) return {{key, "is an unknown key" + (nearest ? "; did you mean " + *nearest + "?" : "")}};
    text += key + " = " + value + "\n";
  }
  const auto problems = read_config(describe, {.toml = text, .environment = {}, .flags = {}});
  return problems.empty() ? check_described(describe) : problems;
}

void append_problems(Problems& all, std::string_view group, const Problems& problems) {
  for (auto& problem : problems) all.push_back({std::string(group) + "." + problem.path, problem.message});
}

Problems read_config(const Describe& describe, const ConfigSources& sources, Problems* warnings, std::map<std::string, std::string>* origins) {
  toml::table file;
  if (sources.toml) {
    try {
      file = toml::parse(*sources.toml);
    } catch (const toml::parse_error& error) {
      const auto& where = error.source().begin;
      std::set<std::string> secrets;
      for (auto& setting : list_settings(describe))
        if (setting.is_secret) secrets.insert(setting.key.substr(setting.key.rfind('.') + 1));
      const auto advice = toml_advice(*sources.toml, where.line, secrets);
      return {{sources.file_name.value_or("configuration"), "line " + std::to_string(where.line) + ", column " + std::to_string(where.column) + ": " +
                                                                std::string(error.description()) + (advice.empty() ? "" : ": " + advice)}};
    }
  }
  Reader reader(sources, file);
  describe(reader);
  reader.find_unknown();
  if (warnings) *warnings = std::move(reader.warnings);
  if (origins) *origins = std::move(reader.origins);
  return std::move(reader.problems);
}

std::map<std::string, std::string> process_environment() {
  std::map<std::string, std::string> result;
  for (char** entry = environ; *entry; ++entry) {
    std::string_view text = *entry;
    if (const auto equals = text.find('='); equals != text.npos) result.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return result;
}

}  // namespace flexi::runtime
