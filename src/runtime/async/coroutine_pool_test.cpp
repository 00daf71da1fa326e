// SPDX-License-Identifier: Apache-2.0
#include "runtime/async/coroutine_pool.hpp"

#include <gtest/gtest.h>

#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <functional>

#include "runtime/async/shards.hpp"

namespace flexi::runtime {
namespace {

namespace asio = boost::asio;

asio::awaitable<void> note(std::string* notes, const char* word) {
  *notes += word;
  co_return;
}

asio::awaitable<void> until_cancelled(std::string* notes) {
  asio::steady_timer timer(co_await asio::this_coro::executor, asio::steady_timer::time_point::max());
  boost::system::error_code ec;
  *notes += "waits ";
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ec));
  *notes += ec ? "cancelled " : "woken ";
}

asio::awaitable<void> fail() {
  throw std::runtime_error("on purpose");
  co_return;
}

asio::awaitable<void> turns_of_the_loop(int count) {
  for (; count > 0; --count) co_await asio::post(asio::use_awaitable);
}

class CoroutinePoolTest : public testing::Test {
 public:
  /// `use` the pool, then end it and its scope.
  void run(std::function<asio::awaitable<void>(CoroutinePoolTest&)> use) {
    shards.run([](CoroutinePoolTest* self, auto within) -> asio::awaitable<void> {
      co_await within(*self);
      self->pool.end();
      co_await self->scope.join();
    }(this, std::move(use)));
  }
  void note(const char* word) {
    pool.run([&](auto&) { return runtime::note(&notes, word); });
  }

  Shards shards{1};
  TaskScope scope{shards.executor(0), "test", LogSink::none()};
  CoroutinePool pool{scope};
  std::string notes;
};

TEST_F(CoroutinePoolTest, OneCoroutineRunsAllThatNeedNotWait) {
  run([](CoroutinePoolTest& test) -> asio::awaitable<void> {
    for (const char* word : {"a ", "b ", "c "}) test.note(word);
    EXPECT_EQ(test.notes, "a b c ") << "done on return";
    EXPECT_EQ(test.scope.running(), 1u);
    co_return;
  });
  EXPECT_EQ(scope.running(), 0u);
}

TEST_F(CoroutinePoolTest, WhoWaitsKeepsNobodyAndIsCancelledAlone) {
  run([](CoroutinePoolTest& test) -> asio::awaitable<void> {
    asio::cancellation_signal* first = nullptr;
    test.pool.run([&](asio::cancellation_signal& signal) {
      first = &signal;
      return until_cancelled(&test.notes);
    });
    test.note("a ");
    first->emit(asio::cancellation_type::terminal);
    co_await turns_of_the_loop(3);
    EXPECT_EQ(test.notes, "waits a cancelled ");
    asio::cancellation_signal* second = nullptr;
    for (int i = 0; i < 2; ++i)
      test.pool.run([&](asio::cancellation_signal& signal) {
        second = &signal;
        return until_cancelled(&test.notes);
      });
    co_await turns_of_the_loop(3);
    EXPECT_EQ(test.notes, "waits a cancelled waits waits ") << "whoever comes later is not cancelled";
    test.scope.cancel();
  });
}

TEST_F(CoroutinePoolTest, ATaskThatFailsHarmsNoOther) {
  run([](CoroutinePoolTest& test) -> asio::awaitable<void> {
    test.note("a ");
    test.pool.run([](auto&) { return fail(); });
    test.note("b ");
    EXPECT_EQ(test.notes, "a b ");
    co_return;
  });
}

TEST_F(CoroutinePoolTest, WhatEndsLaterThanThePoolIsNotKept) {
  run([](CoroutinePoolTest& test) -> asio::awaitable<void> {
    test.pool.run([&](auto&) { return until_cancelled(&test.notes); });
    test.pool.end();
    test.note("still ");
    test.scope.cancel();
    co_return;
  });
  EXPECT_EQ(notes, "waits still cancelled ");
}

}  // namespace
}  // namespace flexi::runtime
