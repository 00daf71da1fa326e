// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "formats/avro/schema.hpp"

namespace flexi::formats::avro {

/// The schema with which messages are written, or as which they are read. With neither `fixed` nor `is_latest`, each
/// message decides.
struct SchemaChoice {
  std::string subject{};
  SchemaPtr fixed{};
  bool is_latest = false;
};

}  // namespace flexi::formats::avro
