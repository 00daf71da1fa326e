// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads a file in a binary format. Its Position covers all of its bytes, so that it is tracked like a text, and `lines`
// counts the records that have been added. A record's sequence is its number from 0.

#include <string_view>

#include "connectors/file/checkpoint.hpp"
#include "connectors/file/record_reader.hpp"
#include "formats/container_formats.hpp"
#include "formats/partition_folders.hpp"

namespace flexi::connectors::file {

/// By the option `format`, or else by the extension, or else by the first bytes of a regular file.
/// @return null: it is a text
const formats::ContainerFormat* container_of(const formats::ReadOptions& options, std::string_view path,
                                             const OpenFile& file);

/// Adds the records after `position`, and advances it. A stream or a compressed file is first copied to a temporary
/// file.
/// @return false if the content before the position has changed; cancelled if the intake takes no more
core::Result<bool> read_container(const formats::ContainerFormat& format, const OpenFile& file,
                                  const RecordReader::Context& context, Position& position,
                                  formats::PartitionFolders* folders = nullptr);

}  // namespace flexi::connectors::file
