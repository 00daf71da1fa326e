// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "runtime/text/search_terms.hpp"

namespace flexi::stores::mongo {

/// One $text search for each word of the terms, the longest words first. A search lists the tokens under which MongoDB
/// may have indexed that word: its index does not split at underscores, and does not fold "ß" to "ss".
std::vector<std::string> text_searches_of(const runtime::SearchTerms& terms);

}  // namespace flexi::stores::mongo
