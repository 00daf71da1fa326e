// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace flexi::transports::rpc::go {

/// The ids that gob's own types have in every stream. Source: package encoding/gob, "Encoding Details"
namespace gob {
inline constexpr std::int64_t kBool = 1, kInt = 2, kUint = 3, kFloat = 4, kBytes = 5, kString = 6, kComplex = 7,
                              kInterface = 8;
inline constexpr std::int64_t kFirstUserType = 64;
}  // namespace gob

/// What a peer may make a connection remember, or a value's reader recurse into.
struct GobLimits {
  std::size_t max_types = 1'000;
  std::size_t max_type_bytes = 256 * 1024;  ///< of all definitions together
  int max_nesting = 200;                    ///< of what is skipped: a struct in a list in a map …
};

/// A type that the peer has defined.
struct GobType {
  enum class Kind { array, slice, structure, map, opaque };  ///< opaque: bytes that the type's own encoder made
  struct Field {
    std::string name;
    std::int64_t type;
  };
  Kind kind = Kind::opaque;
  std::string name{};
  std::int64_t element = 0, key = 0;
  std::vector<Field> fields{};

  /// How a struct is read into one of ours: made by its first value, and kept for those that follow.
  struct Plan {
    static constexpr std::size_t kSkip = SIZE_MAX;
    std::string_view into{};             ///< the name of ours
    std::vector<std::size_t> targets{};  ///< for each field, which of ours it goes to
    std::string mismatch{};              ///< why it can't be taken; empty: it can
  };
  Plan plan{};
};

/// The types of one direction of one connection, by the peer's ids for them.
class GobTypes {
 public:
  explicit GobTypes(GobLimits limits) : limits_(limits) {}
  const GobLimits& limits() const { return limits_; }

  /// @param bytes that the definition took
  /// @return why it can't be taken; empty: it was
  std::string add(std::int64_t id, GobType type, std::size_t bytes);
  GobType* find(std::int64_t id);
  /// As Go calls it: "string", "RPCPayload".
  std::string name_of(std::int64_t id);

  /// How many have been added, ever; forget_after() takes back those that came later.
  std::size_t mark() const { return order_.size(); }
  void forget_after(std::size_t mark);

 private:
  struct Added {
    std::int64_t id;
    std::size_t bytes;
  };
  const GobLimits limits_;
  std::unordered_map<std::int64_t, GobType> types_;
  std::vector<Added> order_;
  std::size_t bytes_ = 0;
};

}  // namespace flexi::transports::rpc::go
