// SPDX-License-Identifier: Apache-2.0
#pragma once

// The binary values that both journals store. A batch is compressed as one LZ4 block.

#include "core/journal.hpp"

namespace flexi::stores::journal {

/// For `speed`, large batches of JSON rows may take half as much room again. That pays only on a local disk.
enum class Prefer { size, speed };

/// As varints.
std::string encode_targets(const std::vector<core::RowId>& targets);
std::vector<core::RowId> decode_targets(std::string_view bytes);
/// As sized strings, in field order. An empty host is left out.
std::string encode_identity(const core::EndpointIdentity& identity);
core::EndpointIdentity decode_identity(std::string_view bytes);

/// The compressed batches of a transaction. Separate from write(), so that it does not occupy the database's only
/// writer.
std::vector<std::string> compress_batches(const core::Transaction& transaction, Prefer prefer = Prefer::size);
/// Sets `row.batch`.
core::Result<void> decompress_batch(core::BatchRow& row, std::string_view compressed);

/// As they are in memory.
std::string_view encode_ids(const std::vector<core::PositionId>& ids);
std::vector<core::PositionId> decode_ids(std::string_view bytes);

}  // namespace flexi::stores::journal
