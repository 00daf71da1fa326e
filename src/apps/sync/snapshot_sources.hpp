// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>

#include "apps/sync/source_parts.hpp"

namespace flexi::apps {

/// @return null unless they are tables of a database that can show them at one moment
core::Result<std::unique_ptr<tables::TableSource>> open_snapshot_source(const SourceParts& source, std::size_t jobs);

}  // namespace flexi::apps
