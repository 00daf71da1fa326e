// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "transports/rpc/go/gob_types.hpp"
#include "transports/rpc/incoming.hpp"

namespace flexi::transports::rpc::go {

/// Where a field of a struct goes, by its name. A text is a view of the stream's bytes. What the peer leaves out stays
/// as it was: gob sends no zero values. A name that is empty stands for a value that is no struct.
struct GobTarget {
  std::string_view name;
  std::variant<std::string_view*, std::uint64_t*, std::int64_t*, bool*, std::string*> to;
  bool extra = false;  ///< skipped where the peer has another type there
};

/// What one value is read into.
struct GobShape {
  std::string_view name;                 ///< no other shape has it; errors say it
  std::span<const GobTarget> targets{};  ///< none: whatever it is, it is skipped
};

/// Reads gob values from a stream: any type that a Go program may send where a known one is wanted. What is not wanted
/// is skipped whole.
/// Source: package encoding/gob, "Encoding Details"
class GobReader {
 public:
  enum class Step {
    value,      ///< read
    mismatch,   ///< a value of another type than can be taken: skipped, and problem() says it in Go's words
    need_more,  ///< ask again when more has come
    malformed,  ///< the stream is beyond use; problem() says why
  };

  /// @param max_bytes of one value, with what is defined for it
  GobReader(std::size_t max_bytes, GobLimits limits = {}) : max_bytes_(max_bytes), types_(limits) {}

  Incoming& incoming() { return incoming_; }
  /// The next value. Views that it gives end with the next incoming().room().
  Step next(const GobShape& shape);
  const std::string& problem() const { return problem_; }
  /// The stream broke because a value is larger than `max_bytes`.
  bool too_large() const { return too_large_; }

 private:
  enum class State { good, starved, bad };

  bool good() const { return state_ == State::good; }
  void fail(std::string problem);
  bool next_message();
  std::uint64_t read_uint();
  std::uint64_t read_long_uint();
  std::int64_t read_int();
  std::string_view read_text();
  std::int64_t read_type_id(bool in_interface);
  void read_definition(std::int64_t id);
  GobType read_wire_type();
  void read_common_type(GobType& type);
  void read_fields(GobType& type);
  /// Calls `each(number)` for the fields of a struct that are there.
  template <class Each>
  void each_field(Each each);

  void read_value(std::int64_t id, const GobShape& shape);
  GobType::Plan plan_for(const GobType& type, const GobShape& shape);
  void read_struct(const GobType& type, const GobShape& shape);
  void read_into(const GobTarget& target);
  void skip(std::int64_t type, int depth);
  void skip_list(std::int64_t element, std::int64_t key, int depth);
  void skip_interface(int depth);

  const std::size_t max_bytes_;
  Incoming incoming_;
  GobTypes types_;
  std::string_view stream_, message_;  ///< what is not looked at yet: of all that has come, and of the message at hand
  State state_ = State::good;
  bool too_large_ = false;
  std::string problem_;
};

}  // namespace flexi::transports::rpc::go
