// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/postgres.hpp"

namespace flexi::connectors::postgres {

const Connector kConnector{.schemes = {"postgres", "postgresql"}, .source = make_source, .destination = make_destination};

}  // namespace flexi::connectors::postgres
