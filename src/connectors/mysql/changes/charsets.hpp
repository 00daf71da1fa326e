// SPDX-License-Identifier: Apache-2.0
#pragma once

// The log has text in each column's own character set. The server defines the conversion, because iconv's tables differ
// from its own.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "connectors/mysql/address.hpp"

namespace flexi::connectors::mysql::changes {

struct Charset {
  std::string name;
  bool needs_conversion = false;
  bool extends_ascii = false;
  /// By byte; empty: some have several bytes, and the server converts each value.
  std::vector<std::string> characters{};
};

/// Lifetime/threads: one thread; the connection outlives it
class Charsets {
 public:
  explicit Charsets(Connection& connection) : connection_(connection) {}

  core::Result<const Charset*> of_collation(std::uint64_t id);
  core::Result<void> to_utf8(const Charset& charset, std::string& text);

 private:
  Connection& connection_;
  std::map<std::uint64_t, Charset> by_collation_;
  std::string buffer_;
};

bool is_ascii(std::string_view text);

}  // namespace flexi::connectors::mysql::changes
