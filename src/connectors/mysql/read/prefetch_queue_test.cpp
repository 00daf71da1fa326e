// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/read/prefetch_queue.hpp"

#include <gtest/gtest.h>

#include <thread>

namespace flexi::connectors::mysql {

namespace {

void push_numbers(PrefetchQueue& queue, int count) {
  for (int number = 0; number < count; ++number) queue.push(std::to_string(number));
}

}  // namespace

TEST(PrefetchQueue, GivesTheFarthestBatchOfTheWindowAndSkipsWhatTheReaderHasReached) {
  PrefetchQueue queue(2);
  queue.advance();
  push_numbers(queue, 6);
  queue.close();
  EXPECT_EQ(queue.pop({}), "3");
  for (int batch = 0; batch < 3; ++batch) queue.advance();
  EXPECT_EQ(queue.pop({}), "5");
  EXPECT_EQ(queue.pop({}), std::nullopt);
}

TEST(PrefetchQueue, AStopEndsTheWaitForTheReader) {
  PrefetchQueue queue(2);
  push_numbers(queue, 6);
  EXPECT_EQ(queue.pop({}), "2");
  EXPECT_EQ(queue.pop({}), "1");
  const std::jthread stopped([&queue](const std::stop_token& stop) { EXPECT_EQ(queue.pop(stop), std::nullopt); });
}

}  // namespace flexi::connectors::mysql
