// SPDX-License-Identifier: Apache-2.0
// Order: a pipelined publish can fail in any order, so the queue must not spool by itself. Each window is published and
// awaited; what is unconfirmed then goes to the spool, in order. While the spool holds messages of the label, the queue
// refuses newer ones.
#include "apps/flows/adapters/queue_destination.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <optional>
#include <span>
#include <vector>

#include "drivers/wire/cell_hop.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/async/task_scope.hpp"

namespace flexi::apps {

namespace {

class QueueDestination final : public core::Destination {
 public:
  QueueDestination(core::Handler& queue, std::string label, boost::asio::any_io_executor executor, core::Handler* spool)
      : queue_(queue), spool_(spool), label_(std::move(label)), executor_(std::move(executor)) {}

  core::Result<void> deliver(const core::Delivery& delivery) override {
    const auto until = core::CallContext::Clock::now() + kTimeout / 2;
    auto rest = delivery.records;
    // The first record goes alone: if a connection came up in the middle of a window, later records would overtake the
    // refused ones.
    for (std::size_t limit = spool_ ? 1 : kWindowRecords; !rest.empty() && core::CallContext::Clock::now() < until;
         limit = kWindowRecords) {
      const auto records = window_of(rest, limit);
      auto published = publish(queue_, records);
      if (!published && spool_ && published.error().kind != core::ErrorKind::overloaded)
        published = publish(*spool_, records);
      if (!published) return published;
      rest = rest.subspan(records.size());
    }
    return core::ok();
  }

 private:
  static constexpr std::size_t kWindowRecords = 1000, kWindowBytes = 4 << 20;

  struct Publication {
    core::Outgoing* record;
    core::Request request;
    std::string hops;
  };
  struct Window {
    core::Handler& target;
    std::vector<Publication> publications{};
    std::optional<core::Error> failure{};
  };

  static std::span<core::Outgoing> window_of(std::span<core::Outgoing> records, std::size_t limit) {
    std::size_t count = 0;
    for (std::size_t bytes = 0; count < records.size() && count < limit && bytes < kWindowBytes; ++count)
      bytes += records[count].record.value_bytes().size();
    return records.first(count);
  }

  core::Result<Publication> publication_of(core::Outgoing& record) const {
    core::Request request{.action = label_,
                          .via = core::Via::amqp,
                          .ack = core::Ack::accepted,
                          .id_from_caller = record.id_from_caller,
                          .accepted_at = record.accepted_at};
    FLEXI_TRY(request.id, core::MessageId::parse(record.message_id));
    request.payload = drivers::wire::payload_of(record.record);
    FLEXI_TRY(auto hops, drivers::wire::CellHop::hops_of(record));
    return Publication{.record = &record, .request = std::move(request), .hops = std::move(hops)};
  }

  core::Result<void> publish(core::Handler& target, std::span<core::Outgoing> records) const {
    Window window{target};
    for (auto& record : records) {
      if (record.finished()) continue;
      if (auto publication = publication_of(record)) window.publications.push_back(std::move(publication).value());
      else record.reject(publication.error());
    }
    boost::asio::co_spawn(executor_, publish_all(&window), boost::asio::use_future).get();
    if (window.failure) return *window.failure;
    return core::ok();
  }

  core::awaitable<void> publish_all(Window* window) const {
    runtime::TaskScope scope(executor_, "queue destination", runtime::LogSink::none());
    for (auto& publication : window->publications) scope.spawn(publish_one(window, &publication));
    co_await scope.join();
  }

  static core::awaitable<void> publish_one(Window* window, Publication* publication) {
    // A full queue refuses without suspending. A smaller record must not take the room that an earlier one was denied.
    if (window->failure) co_return;
    auto& record = *publication->record;
    auto context = core::CallContext::with_timeout(kTimeout);
    context.trace = core::TraceContext::begin();
    context.hops = std::move(publication->hops);
    try {
      auto reply = co_await window->target.handle(std::move(publication->request), std::move(context));
      if (reply) record.stored = true;
      else if (reply.error().kind == core::ErrorKind::invalid_argument ||
               reply.error().kind == core::ErrorKind::conflict)
        record.reject(reply.error());
      else if (!window->failure || reply.error().sent == core::Sent::maybe) window->failure = reply.error();
    } catch (const std::exception& e) {
      window->failure = core::internal("internal error", e.what());
      window->failure->sent = core::Sent::maybe;
    }
  }

  core::Handler& queue_;
  core::Handler* const spool_;
  const std::string label_;
  const boost::asio::any_io_executor executor_;
};

}  // namespace

std::unique_ptr<core::Destination> make_queue_destination(core::Handler& queue, std::string label,
                                                          boost::asio::any_io_executor executor, core::Handler* spool) {
  return std::make_unique<QueueDestination>(queue, std::move(label), std::move(executor), spool);
}

}  // namespace flexi::apps
