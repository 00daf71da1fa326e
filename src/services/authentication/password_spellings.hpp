// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

namespace flexi::services::authentication {

/// What may have been hashed when a password was set: as it is typed now, composed (NFC) and decomposed (NFD), for
/// another system may type the same letters in another way. Each text once, so ASCII has one. None is longer than a
/// password may be; all are overwritten in the end.
class PasswordSpellings {
 public:
  explicit PasswordSpellings(std::string typed);
  PasswordSpellings(const PasswordSpellings&) = delete;
  PasswordSpellings& operator=(const PasswordSpellings&) = delete;
  ~PasswordSpellings();

  auto begin() const { return texts_.begin(); }
  auto end() const { return texts_.end(); }

 private:
  std::vector<std::string> texts_;
};

/// A new password as it is judged and hashed: composed, which is what most systems type. Source: RFC 8265 section 4.2.2
std::string new_password(std::string typed);

}  // namespace flexi::services::authentication
