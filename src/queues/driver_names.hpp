// SPDX-License-Identifier: Apache-2.0
// The driver names that queues use without qualification.
#pragma once

namespace flexi::drivers {
namespace amqp {}
namespace wire {}
}  // namespace flexi::drivers

namespace flexi::queues {

using namespace drivers::wire;

namespace rabbitmq {
using namespace drivers::amqp;
}

}  // namespace flexi::queues
