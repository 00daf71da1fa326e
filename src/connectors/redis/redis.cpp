// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/redis.hpp"

namespace flexi::connectors::redis {

const Connector kConnector{.schemes = {"redis", "rediss"}, .source = make_source, .destination = make_destination};

}  // namespace flexi::connectors::redis
