// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <memory>
#include <string>

#include "core/destination.hpp"
#include "core/handler.hpp"

namespace flexi::apps {

/// A destination that publishes each batch to a request queue, in order and pipelined, under the action `label`. A
/// record is stored once the queue has accepted it (RabbitMQ has confirmed it, or it is in the spool).
/// @param executor a shard, on which `queue` is called
/// @param spool    takes what `queue` does not confirm. `queue` must not spool by itself, and must refuse a label while
///   the spool holds any of it
/// Lifetime/threads: deliver() blocks, and may be called from several threads but never from a shard; `queue` outlives
/// the destination
std::unique_ptr<core::Destination> make_queue_destination(core::Handler& queue, std::string label,
                                                          boost::asio::any_io_executor executor,
                                                          core::Handler* spool = nullptr);

}  // namespace flexi::apps
