// SPDX-License-Identifier: Apache-2.0
#pragma once

// A query, an API or a table without a cursor has no position for "what is new": once it has been read, a later run
// reads either nothing or everything. Everything is safe only if each destination upserts.
//
// The journal stays, with its failed messages and its offsets, so a destination keeps its one cursor row.
// Recovery: one transaction clears the checkpoint and the known ids. From then on it is an ordinary run, which resumes.

#include <string>

#include "apps/copy/copy_state.hpp"

namespace flexi::apps {

/// How a run relates to the earlier ones.
enum class RunStart {
  fresh,
  resumed,      ///< the source is asked for what follows its position
  reads_again,  ///< an earlier run has read and delivered everything
  reads_nothing,
};

bool all_destinations_upsert(const CopyAddresses& addresses);

/// Before the journal is opened. Moves the source to its beginning if it is to be read again.
core::Result<RunStart> prepare_start(CopyState& state, const CopyAddresses& addresses, const CopyRequest& request);

/// The column in which a resumed run looks for higher values. Empty: the source is no table with a cursor.
/// @param checkpoint the source's
std::string cursor_column(const CopyAddresses& addresses, const std::string& checkpoint);

/// Of the source; empty if the copy has none yet.
std::string stored_checkpoint(const CopyState& state);

}  // namespace flexi::apps
