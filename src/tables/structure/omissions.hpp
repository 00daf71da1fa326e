// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/flow_fwd.hpp"
#include "tables/schema.hpp"

namespace flexi::tables {

/// What a mirror lacks. Each has a kind in the plural, such as "views", and as its definition any SQL that creates it.
using Omissions = std::vector<NativeObject>;

/// A line for each kind: "views: a, b"
std::vector<std::string> summarize(const Omissions& omissions);
/// A mirror that a server runs has no end, so its source names them at its first start.
/// @param list as SourcePlan::not_copied
void announce_omissions(core::Intake& intake, const std::function<core::Result<std::vector<std::string>>()>& list);
/// Empty: none has SQL.
std::string omissions_script(const Omissions& omissions, const std::string& prologue, const std::string& epilogue);
std::string as_sql_comment(std::string_view text);

// Format: in a registry, they are objects whose kinds start with "lacks ".
void store_omissions(Schema& entry, const Omissions& omissions);
Omissions stored_omissions(const Schema& entry);

}  // namespace flexi::tables
