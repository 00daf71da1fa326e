// SPDX-License-Identifier: Apache-2.0
// GCC 12 copied some temporaries of a co_await expression bit by bit, and destroyed them twice. These forms are all in
// use, so a compiler with that fault must not pass.

#include <gtest/gtest.h>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/use_future.hpp>
#include <functional>
#include <set>
#include <utility>
#include <vector>

namespace flexi::core::temporaries {
namespace {

namespace asio = boost::asio;

/// Knows the address of each of its living instances.
struct Tracked {
  static inline std::set<const Tracked*> alive;

  Tracked() { alive.insert(this); }
  Tracked(const Tracked& other) : Tracked() { EXPECT_TRUE(alive.contains(&other)); }
  ~Tracked() { EXPECT_EQ(alive.erase(this), 1U); }
};

struct Aggregate {
  Tracked member;
};

template <class Value>
asio::awaitable<bool> suspend_with([[maybe_unused]] Value value) {
  co_await asio::post(co_await asio::this_coro::executor, asio::use_awaitable);
  co_return true;
}

asio::awaitable<void> await_each_form(bool condition) {
  const Tracked tracked;
  co_await suspend_with(Aggregate{tracked});
  co_await suspend_with<Aggregate>({.member = tracked});
  co_await suspend_with([tracked] {});
  co_await suspend_with<std::function<void()>>([tracked] {});
  co_await suspend_with<std::vector<Aggregate>>({{tracked}, {tracked}});
  co_await suspend_with(condition ? Aggregate{tracked} : Aggregate{});
  co_await suspend_with(condition ? co_await suspend_with(Aggregate{tracked}) : false);
  co_await suspend_with(condition && co_await suspend_with<Aggregate>({tracked}));
  co_await suspend_with<std::pair<Aggregate, bool>>({{tracked}, co_await suspend_with(tracked)});
}

TEST(TemporariesTest, ThoseOfAnAwaitAreDestroyedOnce) {
  for (const bool condition : {false, true}) {
    asio::io_context context;
    auto done = asio::co_spawn(context, await_each_form(condition), asio::use_future);
    context.run();
    done.get();
    EXPECT_TRUE(Tracked::alive.empty());
  }
}

}  // namespace
}  // namespace flexi::core::temporaries
