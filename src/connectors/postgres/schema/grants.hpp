// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <vector>

#include "connectors/postgres/schema/schema_pair.hpp"

namespace flexi::connectors::postgres {

struct GrantDifferences {
  std::vector<Grant> missing{};  ///< with the source's objects, which the destination may lack, and with its roles
  std::vector<Grant> extra{};

  static GrantDifferences of(const SchemaPair& pair);
};

/// Why a missing grant cannot be given, as far as that is known without trying.
std::string grant_obstacle(const SchemaPair& pair, const Grant& missing);
/// Whether we have given it, or it has come with a new database that holds only our copies.
bool is_our_grant(const SchemaPair& pair, const Grant& extra);

/// Revokes our grants that the source lacks.
/// @param new_objects the keys of those just created, which also lose the privileges that they got by default
core::Result<void> revoke_grants(SchemaPair& pair, const std::set<std::string>& new_objects);
core::Result<void> give_grants(SchemaPair& pair, Refusals& refusals);
/// Until give_grants(). The mirror's new tables would get them, even if the source has revoked them there.
core::Result<void> suspend_default_privileges(SchemaPair& pair);

}  // namespace flexi::connectors::postgres
