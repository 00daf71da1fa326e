// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/position.hpp"

#include "core/bytes.hpp"
#include "runtime/text/base64.hpp"

namespace flexi::connectors::http {

namespace {

constexpr std::uint64_t kVersion = 1;
constexpr std::string Position::*kTexts[] = {&Position::page, &Position::parameter, &Position::etag};
constexpr std::uint64_t Position::*kNumbers[] = {
    &Position::pages_before,    &Position::sequence,     &Position::taken,           &Position::taken_digest,
    &Position::previous_digest, &Position::looping_next, &Position::unmodified_polls};

}  // namespace

std::string Position::str() const {
  std::string out;
  core::append_varint(out, kVersion);
  for (const auto text : kTexts) core::append_sized(out, this->*text);
  for (const auto number : kNumbers) core::append_varint(out, this->*number);
  core::append_varint(out, finished);
  for (const auto* list : {&known, &seen}) {
    core::append_varint(out, list->size());
    for (const auto digest : *list) core::append_varint(out, digest);
  }
  return runtime::base64_encode(out);
}

core::Result<Position> Position::parse(std::string_view checkpoint) {
  Position position;
  if (checkpoint.empty()) return position;
  const auto bytes = runtime::base64_decode(checkpoint).value_or("");
  core::ByteReader reader(bytes);
  const auto version = reader.varint();
  for (const auto text : kTexts) position.*text = reader.sized();
  for (const auto number : kNumbers) position.*number = reader.varint();
  position.finished = reader.varint() != 0;
  for (auto* list : {&position.known, &position.seen})
    for (auto count = reader.varint(); count > 0 && !reader.failed(); --count) list->push_back(reader.varint());
  if (version != kVersion || reader.failed())
    return core::invalid_argument("the stored position cannot be read: use `copy --restart` or `sources reset`");
  return position;
}

}  // namespace flexi::connectors::http
