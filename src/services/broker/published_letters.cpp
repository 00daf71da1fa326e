// SPDX-License-Identifier: Apache-2.0
#include "services/broker/published_letters.hpp"

namespace flexi::services::broker {

using core::CallContext;
using core::Result;

core::awaitable<Result<void>> PublishedLetters::replay(core::DeadLetterKey key, std::optional<std::string> payload,
                                                       CallContext context) {
  auto done = co_await letters_.replay(key, std::move(payload), context);
  if (done) co_await messages_.replayed(std::move(key), std::move(context));
  co_return done;
}

core::awaitable<Result<void>> PublishedLetters::discard(core::DeadLetterKey key, CallContext context) {
  // Its action is asked for before: the id may be another message's too.
  auto letter = co_await letters_.get(key, context);
  if (!letter) co_return letter.error();
  auto done = co_await letters_.discard(key, context);
  key.action = std::move(letter.value().action);
  if (done) co_await messages_.discarded(std::move(key), std::move(context));
  co_return done;
}

core::awaitable<Result<core::DeadLettersSwept>> PublishedLetters::sweep(core::DeadLetterSweep what,
                                                                        CallContext context) {
  auto done = co_await letters_.sweep(std::move(what), std::move(context));
  co_await messages_.swept();
  co_return done;
}

}  // namespace flexi::services::broker
