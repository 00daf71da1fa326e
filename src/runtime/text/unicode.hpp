// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace flexi::runtime {

// The same letters have several codes: "é" is one character, or an "e" with an accent behind it, by the system that it
// was typed on. What is no UTF-8, and text beyond 4 KiB, which nobody types, is left as it is (without_case: but for
// ASCII letters).

/// In Unicode's form NFC, as most systems type it.
std::string composed(std::string_view text);
/// In Unicode's form NFD.
std::string decomposed(std::string_view text);
/// In lower case and NFC: equal for any two ways to write one e-mail address. "ß" is not "ss".
std::string without_case(std::string_view text);

/// Whether there is something that nobody sees: a blank of any kind, the no-break one included, a control character, or
/// a mark such as copied text brings along. The joiners that some scripts need are none of these.
bool has_invisible(std::string_view utf8);

}  // namespace flexi::runtime
