// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "formats/avro/schema.hpp"

namespace flexi::formats::avro {

/// The same schema without references: each named type is defined where it is first used. Empty: that exceeds the
/// limits of a schema.
std::string standalone_text(const Schema& schema);

}  // namespace flexi::formats::avro
