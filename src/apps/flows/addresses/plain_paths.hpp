// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "connectors/connector.hpp"

namespace flexi::apps {

/// An unknown scheme is a mistake unless such a file exists, or the text cannot be a scheme.
bool is_plain_path(const std::string& text);

/// The connector whose database this path names, or null.
const connectors::Connector* connector_claiming(const std::string& path);

/// An address as it is; for a plain path, that of the file, with its format chosen by its name.
std::string address_of_argument(const std::string& text);

/// A list in a variable is split at every comma, so an entry without a scheme may be the rest of the one before it: a
/// host, or part of a name or an option. Otherwise it is a path.
bool continues_address(const std::string& previous, const std::string& text);

}  // namespace flexi::apps
