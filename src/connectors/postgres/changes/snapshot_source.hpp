// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "connectors/postgres/changes/change_source.hpp"

namespace flexi::connectors::postgres {

/// For `changes` with `follow=no`.
/// @param options their `slot` is the one that the source would have with follow=yes
std::unique_ptr<core::Source> make_snapshot_source(TableAddress address, ChangeOptions options, std::string database);

}  // namespace flexi::connectors::postgres
