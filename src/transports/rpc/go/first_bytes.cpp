// SPDX-License-Identifier: Apache-2.0
#include "transports/rpc/go/first_bytes.hpp"

#include <algorithm>

namespace flexi::transports::rpc::go {

namespace {

constexpr std::string_view kConnect = "CONNECT ";
constexpr char kStructType = 3;  // the field of a wireType that is set, as each first message has it

/// Bytes of a gob number by its first one.
std::size_t length_of(char first) {
  const auto byte = static_cast<unsigned char>(first);
  return byte < 128 ? 1 : 1 + (256 - byte);
}

}  // namespace

Protocol protocol_of(std::string_view head) {
  if (head.size() < 2) return Protocol::unknown;
  if (const auto size = std::min(head.size(), kConnect.size()); head.substr(0, size) == kConnect.substr(0, size))
    return size == kConnect.size() ? Protocol::connect : Protocol::unknown;
  if (head[0] == '{' && std::string_view("\" \t\r\n").find(head[1]) != std::string_view::npos) return Protocol::json;
  // Gob: a length, the id of a type that it defines, a negative number, so its last bit is set, and that it is a
  // struct. Cap'n Proto has zeros there.
  const auto size = length_of(head[0]);
  if (size > 5) return Protocol::capnp;
  if (head.size() <= size) return Protocol::unknown;
  const auto id = length_of(head[size]);
  if (id > 4) return Protocol::capnp;
  if (head.size() < size + id) return Protocol::unknown;
  const auto last = head[size + id - 1];
  const bool shortest = id != 2 || static_cast<unsigned char>(last) >= 128;  // as Go writes each number
  if ((last & 1) == 0 || !shortest || (id == 1 && last != '\x7f')) return Protocol::capnp;
  if (head.size() == size + id) return Protocol::unknown;
  return head[size + id] == kStructType ? Protocol::gob : Protocol::capnp;
}

std::size_t measure_connect(std::string_view head) {
  for (auto line = head.find('\n'); line != std::string_view::npos; line = head.find('\n', line + 1)) {
    const auto next = head.substr(line + 1);
    if (next.starts_with('\n')) return line + 2;
    if (next.starts_with("\r\n")) return line + 3;
  }
  return 0;
}

}  // namespace flexi::transports::rpc::go
