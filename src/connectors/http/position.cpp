// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/position.hpp"

#include "core/bytes.hpp"
#include "runtime/text/base64.hpp"

namespace flexi::connectors::http {

namespace {

constexpr std::uint64_t kVersion = 1;
constexpr std::string Position::* kTexts[] = {&Position::page, &Position::parameter, &Position::etag};
constexpr std::uint64_t Position::* kNumbers[] = {
    &Position::pages_before,    &Position::sequence,     &Position::taken,           &Position::taken_digest,
    &Position::previous_digest, &Position::looping_next, &Position::unmodified_polls};

void append_digests(std::string& out, const std::vector<std::uint64_t>& digests) {
  core::append_varint(out, digests.size());
  for (const auto digest : digests) core::append_varint(out, digest);
}

void read_digests(core::ByteReader& reader, std::vector<std::uint64_t>& digests) {
  for (auto count = reader.varint(); count > 0 && !reader.failed(); --count) digests.push_back(reader.varint());
}

}  // namespace

std::string Position::str() const {
  std::string out;
  core::append_varint(out, kVersion);
  for (const auto text : kTexts) core::append_sized(out, this->*text);
  for (const auto number : kNumbers) core::append_varint(out, this->*number);
  core::append_varint(out, finished);
  for (const auto* list : {&known, &seen}) append_digests(out, *list);
  if (order != Order::unknown || is_in_pass || !front.empty() || download_digest != 0) {
    core::append_varint(out, static_cast<std::uint64_t>(order));
    core::append_varint(out, is_in_pass);
    for (const auto* list : {&front, &next_front}) append_digests(out, *list);
    core::append_varint(out, download_digest);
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
  for (auto* list : {&position.known, &position.seen}) read_digests(reader, *list);
  if (reader.remaining() > 0) {
    position.order = static_cast<Order>(reader.varint());
    position.is_in_pass = reader.varint() != 0;
    for (auto* list : {&position.front, &position.next_front}) read_digests(reader, *list);
    position.download_digest = reader.varint();
  }
  if (version != kVersion || reader.failed())
    return core::invalid_argument("the stored position cannot be read: use `copy --restart` or `sources reset`");
  return position;
}

void Position::move_to(const std::string& next, std::uint64_t digest) {
  page = next;
  etag.clear();
  pages_before = page.empty() ? 0 : pages_before + 1;
  previous_digest = digest;
  taken = taken_digest = looping_next = 0;
}

std::string describe_checkpoint(const std::string& checkpoint) {
  const auto position = Position::parse(checkpoint);
  if (!position || checkpoint.empty()) return {};
  return position.value().finished ? "the end" : "page " + std::to_string(position.value().pages_before + 1);
}

}  // namespace flexi::connectors::http
