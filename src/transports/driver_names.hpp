// SPDX-License-Identifier: Apache-2.0
// The driver names that transports use without qualification.
#pragma once

namespace flexi::drivers {
struct Endpoint;
struct EndpointTls;
namespace nats {}
namespace wire {}
}  // namespace flexi::drivers

namespace flexi::transports {

using drivers::Endpoint;
using drivers::EndpointTls;
using namespace drivers::wire;

namespace nats {
using namespace drivers::nats;
}

}  // namespace flexi::transports
