// SPDX-License-Identifier: Apache-2.0
#include "runtime/config/config.hpp"
#include "runtime/config/config_fields.hpp"
#include "runtime/config/references.hpp"
#include "runtime/url/address_secrets.hpp"

namespace flexi::runtime {

namespace {

std::string toml_text(const std::string& value) {
  std::string text = "\"";
  for (char c : value) {
    if (c == '"' || c == '\\') text += '\\';
    // Source: TOML 1.0, "String": control characters must be escaped
    if (const auto byte = static_cast<unsigned char>(c); byte >= 0x20 && byte != 0x7f) {
      text += c;
    } else {
      static constexpr char kHex[] = "0123456789abcdef";
      text.append("\\u00").append(1, kHex[byte >> 4]).append(1, kHex[byte & 15]);
    }
  }
  return text + '"';
}
std::string toml_text(const NamedAddress& entry) {
  if (entry.is_plain()) return toml_text(entry.url);
  std::string more;
  for (auto& [name, value] : entry.headers) more += ", headers." + toml_text(name) + " = " + toml_text(value);
  for (auto& [key, value] : entry.settings) more += ", " + key + " = " + value;
  return "{ " + (entry.name.empty() ? "" : "name = " + toml_text(entry.name) + ", ") + "url = " + toml_text(entry.url) +
         (entry.renamed_from.empty() ? "" : ", renamed_from = " + toml_text(entry.renamed_from)) + more + " }";
}
template <class Item>
std::string toml_text(const std::vector<Item>& value) {
  std::vector<std::string> quoted;
  for (auto& item : value) quoted.push_back(toml_text(item));
  return "[" + joined(quoted, {}, ", ") + "]";
}
std::string toml_text(std::chrono::milliseconds value) { return toml_text(to_text(value)); }
std::string toml_text(auto value) { return text_of(value); }

/// The value without the secrets in its addresses.
auto masked(const auto& value) { return value; }
std::string masked(const std::string& value) {
  return value.find("://") < value.find(' ') || value.starts_with("adbc:") ? mask_secrets(value) : value;
}
NamedAddress masked(NamedAddress entry) {
  entry.url = masked(entry.url);
  entry.renamed_from = masked(entry.renamed_from);
  for (auto& [name, value] : entry.headers)
    if (!is_reference(value.substr(value.starts_with("Bearer ") ? value.find(' ') + 1 : 0))) value = kHidden;
  for (auto& [key, value] : entry.settings) {
    const auto text = value.substr(1, value.size() - 2);
    if (key.ends_with("secret") && !is_reference(text)) value = toml_text(std::string(kHidden));
    if (key.ends_with("url")) value = '"' + mask_secrets(text) + '"';
  }
  return entry;
}
template <class Item>
std::vector<Item> masked(const std::vector<Item>& value) {
  std::vector<Item> items;
  for (auto& item : value) items.push_back(masked(item));
  return items;
}

/// A TOML table's own keys stand before its inner tables, in whatever order they were described.
class Printer final : public EachField<Printer> {
 public:
  explicit Printer(std::optional<Audience> audience) : audience_(audience) {}
  void group_begins(const std::string& path, std::string_view doc) {
    sections_.push_back({path, "\n# " + std::string(doc) + "\n[" + path + "]\n", ""});
  }
  void visit(const std::string& key, auto& value, std::string_view doc, const Extra& extra) {
    if (audience_ && extra.audience != *audience_) return;
    const auto dot = key.rfind('.');
    const auto name = key.substr(dot + 1), path = dot == key.npos ? "" : key.substr(0, dot);
    auto& text =
        std::find_if(sections_.begin(), sections_.end(), [&](auto& section) { return section.path == path; })->text;
    const bool hidden = extra.secret && !text_of(value).empty();
    const auto values = allowed(key, value, extra);
    text += "# " + std::string(doc) + (values.empty() ? "" : " [" + values + "]") + " (" + env_name(key) +
            (extra.also_env ? std::string(", ") + extra.also_env : "") +
            (extra.secret ? "; a file that holds it: the same with _FILE" : "") + ")\n";
    // A comment: who reads this file must not take it for the secret.
    if (hidden) text += "# " + name + " = \"" + kHidden + "\"  (set)\n";
    else if (masked(value) != value) text += "# " + name + " = " + toml_text(masked(value)) + "  (set)\n";
    else text += (extra.unset ? "# " : "") + name + " = " + printed(value, extra) + "\n";
  }
  std::string take() {
    std::string all;
    for (auto& section : sections_)
      if (!audience_ || !section.text.empty()) all += section.head + section.text;
    return all;
  }

 private:
  static std::string printed(const auto& value, const Extra&) { return toml_text(value); }
  /// What is refused without its unit has one.
  static std::string printed(const std::int64_t& value, const Extra& extra) {
    return value > 0 && value < extra.least_bare ? toml_text(std::to_string(value) + "B") : toml_text(value);
  }
  struct Section {
    std::string path, head, text;
  };
  std::optional<Audience> audience_;
  std::vector<Section> sections_{{}};
};

class Lister final : public EachField<Lister> {
 public:
  void group_begins(const std::string& path, std::string_view doc) { groups_[path] = doc; }
  void visit(const std::string& key, auto& value, std::string_view doc, const Extra& extra) {
    settings.push_back({.flag = flag_name(key),
                        .env = env_name(key),
                        .also_env = extra.also_env ? extra.also_env : "",
                        .key = key,
                        .doc = std::string(doc),
                        .group_doc = groups_[key.substr(0, std::min(key.rfind('.'), key.size()))],
                        .value = extra.secret ? kHidden : readable(key, value),
                        .allowed = allowed(key, value, extra),
                        .audience = extra.audience,
                        .is_bool = std::is_same_v<std::remove_cvref_t<decltype(value)>, bool>,
                        .is_secret = extra.secret});
  }
  std::vector<SettingInfo> settings;

 private:
  std::map<std::string, std::string> groups_;  ///< what each is, by its path
};

}  // namespace

std::string print_config(const Describe& describe, std::optional<Audience> audience) {
  Printer printer(audience);
  describe(printer);
  return printer.take();
}

std::vector<SettingInfo> list_settings(const Describe& describe) {
  Lister lister;
  describe(lister);
  return lister.settings;
}

}  // namespace flexi::runtime
