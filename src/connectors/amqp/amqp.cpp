// SPDX-License-Identifier: Apache-2.0
#include "connectors/amqp/amqp.hpp"

namespace flexi::connectors::amqp {

const Connector kConnector{.schemes = {"amqp", "amqps"}, .source = make_source, .destination = make_destination};

}  // namespace flexi::connectors::amqp
