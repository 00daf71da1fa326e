// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/kafka.hpp"

namespace flexi::connectors::kafka {

const Connector kConnector{.schemes = {"kafka", "kafkas"}, .source = make_source, .destination = make_destination};

}  // namespace flexi::connectors::kafka
