// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/file.hpp"

namespace flexi::connectors::file {

const Connector kConnector{.schemes = {"file"}, .source = make_source, .destination = make_destination};

}  // namespace flexi::connectors::file
