// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/connector.hpp"

namespace flexi::connectors::opensearch {

/// "opensearch://host:9200/index", and the same for Elasticsearch.
extern const Connector kConnector;

}  // namespace flexi::connectors::opensearch
