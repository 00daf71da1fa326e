// SPDX-License-Identifier: Apache-2.0
// Private to config*.cpp: what reading, checking and printing settings share.
#pragma once

#include <algorithm>
#include <cctype>
#include <charconv>

#include "runtime/config/options.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/config/units.hpp"
#include "runtime/text/lists.hpp"

namespace flexi::runtime {

inline constexpr const char* kHidden = "***";  // what stands where a secret is

inline std::string upper(std::string_view key, char separator) {
  std::string text;
  for (char c : key)
    text += c == '.' || c == '-' ? separator : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return text;
}

inline std::string env_name(std::string_view key) { return "FLEXI_" + upper(key, '_'); }

inline std::string flag_name(std::string_view key) {
  std::string text(key);
  for (char& c : text)
    if (c == '.' || c == '_') c = '-';
  return text;
}

inline std::string text_of(const std::string& value) { return value; }
inline std::string text_of(bool value) { return value ? "true" : "false"; }
inline std::string text_of(std::int64_t value) { return std::to_string(value); }
inline std::string text_of(double value) {
  char text[32];
  auto [end, ec] = std::to_chars(text, text + sizeof text, value);
  return std::string(text, end);
}
inline std::string text_of(std::chrono::milliseconds value) { return to_text(value); }
inline std::string text_of(const std::vector<std::string>& value) { return joined(value, {}, ","); }
inline std::string text_of(const std::vector<NamedAddress>& value) {
  std::vector<std::string> entries;
  for (auto& entry : value) {
    std::string more;
    for (auto* pairs : {&entry.headers, &entry.settings})
      for (auto& [key, text] : *pairs) more += "," + key + "=" + text;
    entries.push_back(entry.is_plain() ? entry.url
                                       : "{" + entry.name + "," + entry.url + "," + entry.renamed_from + more + "}");
  }
  return text_of(entries);
}

/// The same as people write it: a size with its unit.
inline std::string readable(std::string_view, const auto& value) { return text_of(value); }
inline std::string readable(std::string_view, std::chrono::milliseconds value) {
  return value.count() == 0 ? "0" : to_text(value);
}
inline std::string readable(std::string_view key, std::int64_t value) {
  if (key.ends_with("bytes")) return size_to_text(value);
  return key.ends_with("_kib") ? size_to_text(value * 1024) : text_of(value);
}

/// What a field may be: "1 to 100", "auto, yes or no"; empty: whatever its type holds.
template <class Value>
std::string allowed(std::string_view key, const Value&, const OptionVisitor::Extra& extra) {
  if (extra.one_of) {
    auto words = parse_list(extra.one_of);
    const auto last = words.back();
    words.pop_back();
    return joined(words, {}, ", ") + " or " + last;
  }
  const auto text = [&](const Bound& bound) {
    std::string number;
    if constexpr (std::is_same_v<Value, std::chrono::milliseconds>) number = readable(key, Value(bound.value));
    else number = readable(key, bound.value);
    return bound.setting ? std::string(bound.setting) + " (" + number + ")" : number;
  };
  const std::string zero = extra.or_zero ? "0, or " : "";
  if (extra.least.given && extra.most.given) return zero + text(extra.least) + " to " + text(extra.most);
  if (extra.least.given) return zero + "at least " + text(extra.least);
  return extra.most.given ? "at most " + text(extra.most) : "";
}

/// One visit that calls `visit(key, value, doc, extra)` for every field, whatever its type, with its absolute key.
template <class Derived>
class EachField : public OptionVisitor {
 public:
  void field(std::string_view key, std::string& value, std::string_view doc, const Extra& extra) override {
    pass(key, value, doc, extra);
  }
  void field(std::string_view key, bool& value, std::string_view doc, const Extra& extra) override {
    pass(key, value, doc, extra);
  }
  void field(std::string_view key, std::int64_t& value, std::string_view doc, const Extra& extra) override {
    pass(key, value, doc, extra);
  }
  void field(std::string_view key, double& value, std::string_view doc, const Extra& extra) override {
    pass(key, value, doc, extra);
  }
  void field(std::string_view key, std::chrono::milliseconds& value, std::string_view doc,
             const Extra& extra) override {
    pass(key, value, doc, extra);
  }
  void field(std::string_view key, std::vector<std::string>& value, std::string_view doc, const Extra& extra) override {
    pass(key, value, doc, extra);
  }
  void field(std::string_view key, std::vector<NamedAddress>& value, std::string_view doc,
             const Extra& extra) override {
    pass(key, value, doc, extra);
  }
  void begin_group(std::string_view key, std::string_view doc) override {
    groups_.emplace_back(key);
    static_cast<Derived*>(this)->group_begins(joined(groups_, {}, "."), doc);
  }
  void end_group() override { groups_.pop_back(); }
  void group_begins(const std::string&, std::string_view) {}

 protected:
  std::string absolute(std::string_view key) const {
    auto path = joined(groups_, {}, ".");
    if (!path.empty()) path += '.';
    return path.append(key);
  }

 private:
  void pass(std::string_view key, auto& value, std::string_view doc, const Extra& extra) {
    static_cast<Derived*>(this)->visit(absolute(key), value, doc, extra);
  }
  std::vector<std::string> groups_;
};

}  // namespace flexi::runtime
