// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include "connectors/kafka/address.hpp"
#include "connectors/kafka/record_format.hpp"
#include "core/source.hpp"

namespace flexi::connectors::kafka {

/// Source::run() for an intake with a core::PartCheckpoint.
/// @param begins_at_end the option begin=latest
core::Result<void> read_part(const Address& address, const RecordFormat& format, core::Intake& intake,
                             bool begins_at_end);

}  // namespace flexi::connectors::kafka
