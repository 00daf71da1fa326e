// SPDX-License-Identifier: Apache-2.0
#pragma once

// How records get their ids. Destinations store these ids, so no result here may ever change.

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "core/batch.hpp"
#include "core/source.hpp"
#include "drivers/wire/digest_id.hpp"

namespace flexi::pipeline {

/// The constant that PositionId::position adds to the sequence numbers of one partition.
/// @param id_seed SourceRow::id_seed
std::uint64_t partition_base(std::string_view id_seed, std::string_view partition);

/// The checksum covers the record, because a restored server can reuse a position for other content.
core::PositionId position_id(std::uint64_t base, std::uint64_t sequence, const core::Record& record);

// The two halves of the id of a record that steps or an `action:` destination made.
// @param producer names those within their journal
std::uint64_t output_position(std::string_view input_id);
std::uint64_t output_checksum(std::string_view producer, std::string_view input_id, std::uint64_t index,
                              const core::Record& output);
/// What an output in cells stores instead of that checksum (core::Entry::has_cells).
std::uint64_t output_seed(std::string_view producer, std::string_view input_id, std::uint64_t index);

using drivers::wire::digest_id;

/// The id of a record with an Origin::dedup_key, as releases before the journal computed it for all sources.
std::string origin_digest_id(std::string_view action, std::string_view source, const core::Origin& origin,
                             const core::Record& record);

/// The header, or else the JSON text of the field, that `id=` names. Empty if it is missing, null or an empty string.
std::string id_field_text(const core::Record& record, std::string_view field);

/// Distinguishes the payloads that arrive under one id.
std::uint64_t payload_digest(const core::Record& record);
std::uint64_t payload_digest(const core::Json& payload);

}  // namespace flexi::pipeline
