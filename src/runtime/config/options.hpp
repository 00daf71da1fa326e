// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace flexi::runtime {

/// One thing wrong with a setting: where it is and what would be right.
struct Problem {
  std::string path;     ///< dotted key, e.g. "http.max_body_bytes"
  std::string message;  ///< e.g. "must be 1 to 1073741824"
};
using Problems = std::vector<Problem>;

/// The least or the most that a number, a size or a time may be; none where nothing is said.
struct Bound {
  constexpr Bound() = default;
  /// @param setting  the one beside it whose value this is, for messages and the manual
  constexpr Bound(std::int64_t number, const char* setting = nullptr) : value(number), setting(setting), given(true) {}
  template <class Rep, class Period>
  constexpr Bound(std::chrono::duration<Rep, Period> time, const char* setting = nullptr) : Bound(std::chrono::milliseconds(time).count(), setting) {}
  std::int64_t value = 0;  ///< of a time milliseconds
  const char* setting = nullptr;
  bool given = false;
};

/// Who needs to know a setting.
enum class Audience {
  everyday,  ///< `print-config --common` prints it
  advanced,
  internal,  ///< its default suits everybody; tests change it
};
inline constexpr auto kEveryday = Audience::everyday, kInternal = Audience::internal;

/// An entry of a list of addresses: a string, or `{ name = "erp", url = "…", renamed_from = "…" }`.
struct NamedAddress {
  using Pairs = std::vector<std::pair<std::string, std::string>>;
  std::string url;
  std::string name{}, renamed_from{};
  Pairs headers{};
  Pairs settings{};  ///< its other keys, dotted, with their values as TOML; read_settings() interprets them
  bool is_plain() const { return name.empty() && renamed_from.empty() && headers.empty() && settings.empty(); }
  friend bool operator==(const NamedAddress&, const NamedAddress&) = default;
};
std::vector<NamedAddress> unnamed_addresses(const std::vector<std::string>& urls);

/// Visits the fields of an Options struct; reading, checking and printing them, and writing the manual, are all such visits.
/// Each Options struct describes itself once, with all that is to say of a field beside it:
///
///   struct HttpOptions {
///     std::string listen = "127.0.0.1:8080";
///     std::int64_t max_connections = 100;
///     void describe(runtime::OptionVisitor& v) {
///       v.field("listen", listen, "Address and port; port 0 picks a free one", {.never_empty = true, .audience = runtime::kEveryday});
///       v.field("max_connections", max_connections, "Connections open at once; one more is closed", {.least = 1, .most = 1'000'000});
///     }
///     runtime::Problems validate() const { return runtime::check_fields(*this); }  // and what no single field can say
///   };
///
/// A field `listen` in group `http` is `[http] listen` in the file, FLEXI_HTTP_LISTEN in the environment and
/// `--http-listen` as a flag. Its unit is its type's, or its name's: milliseconds, "…_bytes", "…_kib".
class OptionVisitor {
 public:
  virtual ~OptionVisitor() = default;
  struct Extra {
    bool secret = false;             ///< prints as "***" and is no flag
    const char* also_env = nullptr;  ///< the contract's name of the same setting, e.g. "MAIL_HOST"
    bool never_empty = false;        ///< a text or list without which nothing works: given empty, as Compose and .env files do, it is not set
    /// Of a time or size after which something is removed: a smaller number without a unit is refused, 0 aside. Who
    /// writes 30 means days, and gets milliseconds.
    std::int64_t least_bare = 0;
    Bound least{}, most{};
    bool or_zero = false;          ///< 0 may stand below `least`: it turns something off
    const char* one_of = nullptr;  ///< the words that it may be, read in any case: "auto, yes, no"
    Audience audience = Audience::advanced;
    bool unset = false;  ///< writing its value out would differ from omitting it, so it is printed as a comment
    bool (*continues)(std::string_view, std::string_view) = nullptr;  ///< of a list: see parse_list()
  };

  virtual void field(std::string_view key, std::string& value, std::string_view doc, const Extra& extra) = 0;
  virtual void field(std::string_view key, bool& value, std::string_view doc, const Extra& extra) = 0;
  /// A key that ends in "bytes" is a size: "500MB", "2GiB", or a bare number.
  virtual void field(std::string_view key, std::int64_t& value, std::string_view doc, const Extra& extra) = 0;
  virtual void field(std::string_view key, double& value, std::string_view doc, const Extra& extra) = 0;
  /// "250ms", "5s", "10m", "24h", "30d"; a bare number is milliseconds.
  virtual void field(std::string_view key, std::chrono::milliseconds& value, std::string_view doc, const Extra& extra) = 0;
  /// TOML array, or text separated by commas.
  virtual void field(std::string_view key, std::vector<std::string>& value, std::string_view doc, const Extra& extra) = 0;
  /// Likewise; the array may also contain tables.
  virtual void field(std::string_view key, std::vector<NamedAddress>& value, std::string_view doc, const Extra& extra) = 0;
  virtual void begin_group(std::string_view key, std::string_view doc) = 0;
  virtual void end_group() = 0;

  void field(std::string_view key, auto& value, std::string_view doc) { field(key, value, doc, Extra{}); }
  void group(std::string_view key, std::string_view doc, auto& options) {
    begin_group(key, doc);
    options.describe(*this);
    end_group();
  }
  /// Sections that the user names, one Options struct each: `[actions.resize]`, `[actions.report]`.
  /// @param sign     the field that every section must have; the environment makes one by it: FLEXI_ACTIONS_RESIZE_URL
  /// @param defaults what a new section begins with
  template <class Options>
  void sections(std::string_view key, std::string_view doc, std::string_view sign, std::map<std::string, Options>& named, const Options& defaults = {}) {
    for (auto& name : section_names(key, sign)) named.try_emplace(name, defaults);
    begin_group(key, doc);
    for (auto& [name, options] : named) group(name, std::string(doc) + ": " + name, options);
    end_group();
  }

 protected:
  /// The names that this visit's sources know; none where it only looks at what is there.
  virtual std::vector<std::string> section_names(std::string_view key, std::string_view sign) {
    (void)key, (void)sign;
    return {};
  }
};

// What `least_bare` may be: an age after which data is removed, one after which an id is forgotten, a size beyond which data is removed.
inline constexpr std::int64_t kRemovesByAge = 86'400'000, kForgetsByAge = 60'000, kRemovesBySize = 1 << 20;

/// Any Options struct, seen through its describe().
using Describe = std::function<void(OptionVisitor&)>;

/// Fills an Options struct from NamedAddress::settings, and checks its bounds.
Problems read_settings(const NamedAddress& entry, const Describe& describe);

/// Every field whose value is outside its bounds, or none of its words. Groups are left to their own validate().
Problems check_described(const Describe& describe);
template <class Options>
Problems check_fields(Options options) {
  return check_described([&options](OptionVisitor& v) { options.describe(v); });
}

/// `problems` of a nested Options struct, with their paths made absolute: append_problems(all, "http", http.validate()).
void append_problems(Problems& all, std::string_view group, const Problems& problems);

}  // namespace flexi::runtime
