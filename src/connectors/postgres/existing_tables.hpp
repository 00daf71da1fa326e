// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace flexi::connectors::postgres {

/// An object of the first `settled` event after a start or a migration. Its definition is an array with the oids of
/// all the source's tables, selected or not, so that a mirror asks for no repair of one that was dropped.
inline constexpr const char* kExistingTablesKind = "existing tables";

}  // namespace flexi::connectors::postgres
