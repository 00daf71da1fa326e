// SPDX-License-Identifier: Apache-2.0
#pragma once

// Invariant: a value is bound in the storage class that its column keeps, so affinity never changes it.

#include "connectors/sqlite/table.hpp"
#include "tables/values/converter.hpp"

namespace flexi::connectors::sqlite {

/// @return conflict, which follows the quoted value, if the column would change it
core::Result<Value> stored_value(const tables::Value& value, const Column& column, bool may_round);

}  // namespace flexi::connectors::sqlite
