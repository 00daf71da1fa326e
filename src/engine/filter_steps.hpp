// SPDX-License-Identifier: Apache-2.0
#pragma once
// What the text of a table's steps says about the rows that they leave out.

#include <string>

#include "engine/table_run.hpp"

namespace flexi::engine {

bool has_filter(const Names& steps);

/// Whether each output has its input's value in this field. False: that is unknown.
bool passes_field(const Names& steps, const std::string& field);

}  // namespace flexi::engine
