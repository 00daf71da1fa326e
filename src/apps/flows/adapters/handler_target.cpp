// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/adapters/handler_target.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace flexi::apps {

namespace asio = boost::asio;

namespace {

core::awaitable<void> stop_client(std::unique_ptr<core::Client> client) {
  co_await client->stop({.grace = std::chrono::milliseconds(200)});
}

}  // namespace

class HandlerTargets::Target final : public pipeline::RequestTarget, public std::enable_shared_from_this<Target> {
 public:
  Target(HandlerTargets& owner, std::function<core::Handler*()> find, std::unique_ptr<core::Client> client)
      : owner_(owner), find_(std::move(find)), client_(std::move(client)) {
    ++owner_.targets_;
  }

  ~Target() override {
    asio::post(owner_.scope_.executor(), [&owner = owner_, client = std::move(client_)]() mutable {
      if (client) owner.scope_.spawn(stop_client(std::move(client)));
      --owner.targets_;
    });
  }

  void send(core::Request request, core::CallContext context, Done done) override {
    asio::post(owner_.scope_.executor(), [self = shared_from_this(), request = std::move(request),
                                          context = std::move(context), done = std::move(done)]() mutable {
      self->owner_.scope_.spawn(self->owner_.call(self, std::move(request), std::move(context), std::move(done)));
    });
  }

  core::Handler* handler() const { return client_ ? client_.get() : find_(); }

 private:
  HandlerTargets& owner_;
  const std::function<core::Handler*()> find_;
  std::unique_ptr<core::Client> client_;
};

std::shared_ptr<pipeline::RequestTarget> HandlerTargets::for_client(std::unique_ptr<core::Client> client) {
  return std::make_shared<Target>(*this, nullptr, std::move(client));
}

std::shared_ptr<pipeline::RequestTarget> HandlerTargets::for_handler(std::function<core::Handler*()> find) {
  return std::make_shared<Target>(*this, std::move(find), nullptr);
}

core::awaitable<void> HandlerTargets::call(std::shared_ptr<Target> target, core::Request request,
                                           core::CallContext context, pipeline::RequestTarget::Done done) {
  auto* handler = stopping_ ? nullptr : target->handler();
  if (!handler) co_return done(core::unavailable("the service is stopping"));
  const auto attempt = *running_.insert(std::make_shared<runtime::Attempt>(scope_.executor())).first;
  // Cancelled a second after the deadline, because the handler's own time-out says more about the outcome.
  auto result = co_await attempt->run(*handler, std::move(request), std::move(context), std::chrono::seconds(1));
  running_.erase(attempt);
  done(std::move(result));
}

core::awaitable<void> HandlerTargets::stop() {
  stopping_ = true;
  // A cancelled one may leave the set at once.
  for (const auto& attempt : std::vector(running_.begin(), running_.end())) attempt->cancel();
  while (targets_ > 0 || scope_.running() > 0) {
    co_await scope_.join();
    co_await asio::post(scope_.executor(), asio::use_awaitable);  // runs what the targets' destructors have posted
  }
}

}  // namespace flexi::apps
