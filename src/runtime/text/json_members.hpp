// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string_view>
#include <vector>

namespace flexi::runtime {

struct JsonMember {
  enum class Kind { null, string, scalar, array, object };
  std::string_view name;
  Kind kind = Kind::null;
  /// Of a string its characters; of anything else its JSON, so that numbers keep their digits.
  std::string_view text{};
};

/// Splits one JSON object after another into its members, reusing its buffers.
/// Lifetime/threads: one thread
class JsonMembers {
 public:
  JsonMembers();
  ~JsonMembers();
  /// @return false unless the text is a valid JSON object
  bool parse(std::string_view json);
  /// Valid until the next call.
  const std::vector<JsonMember>& members() const { return members_; }

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
  std::vector<JsonMember> members_;
};

}  // namespace flexi::runtime
