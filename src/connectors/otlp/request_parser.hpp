// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "connectors/otlp/records.hpp"

namespace flexiconnect::otlp {
class ExportRequest;
}

namespace flexi::connectors::otlp {

/// Fields with former names are moved to the current ones.
/// @return invalid_argument if it is malformed; overloaded, before parsing it, if it would take far more memory than
/// its size
core::Result<void> parse_request(std::string_view bytes, Encoding encoding, flexiconnect::otlp::ExportRequest& request);

}  // namespace flexi::connectors::otlp
