// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

#include "connectors/postgres/outbox.hpp"
#include "connectors/postgres/progress.hpp"
#include "connectors/postgres/source_connection.hpp"
#include "core/source.hpp"
#include "tables/read/cursor_begin.hpp"

namespace flexi::connectors::postgres {

struct IntegerCursor {
  std::chrono::milliseconds poll;
  tables::CursorBegin begin;
};

/// Reads one relation of one server. Returns when the source stops or another relation has taken the name.
core::Result<void> follow_integer_cursor(Outbox& outbox, SourceConnection& connection, const IntegerCursor& cursor,
                                         Progress& progress, core::Intake& intake);

}  // namespace flexi::connectors::postgres
