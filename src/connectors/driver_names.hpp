// SPDX-License-Identifier: Apache-2.0
// The driver names that connectors use without qualification.
#pragma once

namespace flexi::drivers {
struct Endpoint;
struct EndpointTls;
namespace amqp {}
namespace nats {}
namespace wire {}
}  // namespace flexi::drivers

namespace flexi::connectors {

using drivers::Endpoint;
using drivers::EndpointTls;
using namespace drivers::wire;

namespace amqp {
using namespace drivers::amqp;
}

namespace nats {
using namespace drivers::nats;
}

}  // namespace flexi::connectors
