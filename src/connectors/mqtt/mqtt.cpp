// SPDX-License-Identifier: Apache-2.0
#include "connectors/mqtt/mqtt.hpp"

namespace flexi::connectors::mqtt {

const Connector kConnector{.schemes = {"mqtt", "mqtts"}, .source = make_source, .destination = make_destination};

}  // namespace flexi::connectors::mqtt
