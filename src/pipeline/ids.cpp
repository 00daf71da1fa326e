// SPDX-License-Identifier: Apache-2.0
#include "pipeline/ids.hpp"

// Not the dispatching functions: on values of usual sizes, their AVX-512 is slower than SSE2.
#define XXH_STATIC_LINKING_ONLY  // for XXH3_generateSecret_fromSeed(), which the shared library has too
#include <xxhash.h>

#include <array>
#include <span>

#include "core/timestamp.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::pipeline {

namespace {

std::uint64_t hash_bytes(std::string_view bytes, std::uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

/// The same result. For a long input, XXH3 derives a secret from the seed, which takes longer than the hash itself.
std::uint64_t hash_value(std::string_view bytes, std::uint64_t seed) {
  constexpr std::size_t kMaxShortBytes = 240;
  if (bytes.size() <= kMaxShortBytes || seed == 0) return hash_bytes(bytes, seed);
  thread_local std::uint64_t last_seed = 0;
  thread_local std::array<unsigned char, XXH3_SECRET_DEFAULT_SIZE> secret;
  if (seed != last_seed) XXH3_generateSecret_fromSeed(secret.data(), seed);
  last_seed = seed;
  return XXH3_64bits_withSecret(bytes.data(), bytes.size(), secret.data(), secret.size());
}

}  // namespace

std::uint64_t partition_base(std::string_view id_seed, std::string_view partition) {
  return hash_bytes(partition, hash_bytes(id_seed, 0));
}

core::PositionId position_id(std::uint64_t base, std::uint64_t sequence, const core::Record& record) {
  // Each field changes the seed by its own number, so the same bytes in another field give another checksum.
  auto checksum = record.value ? hash_value(*record.value, base) : base;
  if (record.key) checksum = hash_bytes(*record.key, checksum + 1);
  if (!record.content_type.empty()) checksum = hash_bytes(record.content_type, checksum + 2);
  if (!record.headers.empty()) checksum = hash_bytes(record.headers.encoded, checksum + 3);
  if (record.event_time != core::Timestamp{})
    checksum += static_cast<std::uint64_t>(core::to_unix_micros(record.event_time));
  return {base + sequence, checksum};
}

std::uint64_t output_position(std::string_view input_id) {
  const auto id = core::PositionId::parse(input_id);
  return id ? id->position : hash_bytes(input_id, 0);
}

std::uint64_t output_seed(std::string_view producer, std::string_view input_id, std::uint64_t index) {
  return hash_bytes(input_id, hash_bytes(producer, index));
}

std::uint64_t output_checksum(std::string_view producer, std::string_view input_id, std::uint64_t index,
                              const core::Record& output) {
  return position_id(output_seed(producer, input_id, index), 0, output).checksum;
}

std::string origin_digest_id(std::string_view action, std::string_view source, const core::Origin& origin,
                             const core::Record& record) {
  auto id = digest_id({action, source, origin.dedup_key, drivers::wire::digest_text_of(record)});
  if (origin.sequence != 0) core::PositionId{origin.sequence, core::PositionId::parse(id)->checksum}.write(id.data());
  return id;
}

std::string id_field_text(const core::Record& record, std::string_view field) {
  for (const auto& header : record.headers)
    if (header.name == field) return std::string(header.value.value_or(""));
  const auto value = record.value_bytes();
  if (!value.contains('{') || !runtime::is_json(value)) return {};
  auto text = runtime::text_of_field(value, field);
  return text == "\"\"" || text == "null" ? std::string() : text;
}

std::uint64_t payload_digest(const core::Record& record) { return record.value ? runtime::murmur64(*record.value) : 1; }

std::uint64_t payload_digest(const core::Json& payload) { return runtime::murmur64(runtime::text_to_compare(payload)); }

}  // namespace flexi::pipeline
