// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace flexi::runtime {

/// The same value in one text, whoever wrote it: without white space, each character written in one way. Numbers keep
/// their digits: an amount of 19.90 is none of 19.9.
/// @param json one valid JSON value, without numbers of more than 64 bits
std::string compact_json(std::string_view json);

}  // namespace flexi::runtime
