// SPDX-License-Identifier: Apache-2.0
#pragma once

// How records get their ids. Destinations store these ids, so no result here may ever change.

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "core/batch.hpp"
#include "core/source.hpp"

namespace flexi::pipeline {

/// The constant that PositionId::position adds to the sequence numbers of one partition. @param id_seed SourceRow::id_seed
std::uint64_t partition_base(std::string_view id_seed, std::string_view partition);

/// The checksum covers the record, because a restored server can reuse a position for other content.
core::PositionId position_id(std::uint64_t base, std::uint64_t sequence, const core::Record& record);

/// The first 128 bits of SHA-256 over the parts, each prefixed with its length, in hexadecimal.
std::string digest_id(std::initializer_list<std::string_view> parts);

/// The id of a record with an Origin::dedup_key, as releases before the journal computed it for all sources.
std::string origin_digest_id(std::string_view action, std::string_view source, const core::Origin& origin, const core::Record& record);

/// The header, or else the JSON text of the field, that `id=` names. Empty if it is missing, null or an empty string.
std::string id_field_text(const core::Record& record, std::string_view field);

/// Distinguishes the payloads that arrive under one id.
std::uint64_t payload_digest(const core::Record& record);
std::uint64_t payload_digest(const core::Json& payload);

}  // namespace flexi::pipeline
