// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <vector>

#include "connectors/sqlite/session.hpp"
#include "tables/write/replacement.hpp"

namespace flexi::connectors::sqlite {

/// The foreign keys from and to these tables, for a session that does not enforce them. Their checks leave out the
/// orphans that the database already has.
core::Result<std::vector<tables::Reference>> read_references(Session& session, std::span<const std::string> names);

}  // namespace flexi::connectors::sqlite
