// SPDX-License-Identifier: Apache-2.0
#pragma once

// ${NAME} is an environment variable, ${file:PATH} the content of a file, and $${ a literal ${. They are expanded where
// a text is used, so that settings, names and messages show the reference instead of its value.

#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace flexi::runtime {

inline bool has_references(std::string_view text) { return text.contains("${"); }
/// Whether the text is one reference and nothing else.
inline bool is_reference(std::string_view text) { return text.starts_with("${") && text.find('}') == text.size() - 1; }
/// As find_first_of(), but skips references.
std::size_t find_outside_references(std::string_view text, std::string_view characters, std::size_t from = 0);

/// @param values if set, receives what was inserted
/// @return invalid_argument that names an unset or empty variable, or an unreadable file
core::Result<std::string> expand_references(std::string_view text, std::vector<std::string>* values = nullptr);
/// Likewise, but values in the login and the query are percent-encoded.
core::Result<std::string> expand_address(std::string_view address, std::vector<std::string>* values = nullptr);

/// An address as written, without its login and query.
std::string name_of_address(std::string_view address);

}  // namespace flexi::runtime
