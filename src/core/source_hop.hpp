// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "core/timestamp.hpp"

namespace flexi::core {

/// The first hop of a source's messages. A long name is cut, and characters that a hop cannot hold become underscores.
std::string source_hop(std::string_view source, Timestamp at);

/// The name that source_hop() wrote into `hops`, or nothing if they begin with another hop.
std::string_view source_in(std::string_view hops);

/// Whether source_hop() keeps `text` unchanged as part of a source's name.
bool fits_source_hop(std::string_view text);

}  // namespace flexi::core
