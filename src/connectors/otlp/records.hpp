// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "core/result.hpp"

namespace flexi::connectors::otlp {

enum class Encoding { protobuf, json };

/// The log records of an export request, each as a JSON object.
/// @param bodies_only each is the text of its body instead
/// @return invalid_argument if it is malformed; overloaded if the records would have more than 64 MiB, since each
/// repeats its resource
core::Result<std::vector<std::string>> read_records(std::string_view request, Encoding encoding, bool bodies_only);

}  // namespace flexi::connectors::otlp
