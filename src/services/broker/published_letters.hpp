// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "services/broker/published_messages.hpp"

namespace flexi::services::broker {

/// The queue's dead letters, whose replays and discards the messages hear of.
/// Lifetime/threads: any thread; both outlive it
class PublishedLetters final : public core::DeadLetters {
 public:
  PublishedLetters(core::DeadLetters& letters, PublishedMessages& messages) : letters_(letters), messages_(messages) {}
  core::awaitable<core::Result<core::DeadLetterPage>> list(unsigned limit, std::string cursor,
                                                           core::CallContext context) override {
    return letters_.list(limit, std::move(cursor), std::move(context));
  }
  core::awaitable<core::Result<core::DeadLetter>> get(core::DeadLetterKey key, core::CallContext context) override {
    return letters_.get(std::move(key), std::move(context));
  }
  core::awaitable<core::Result<void>> replay(core::DeadLetterKey key, std::optional<std::string> payload,
                                             core::CallContext context) override;
  core::awaitable<core::Result<void>> discard(core::DeadLetterKey key, core::CallContext context) override;
  core::awaitable<core::Result<core::DeadLettersSwept>> sweep(core::DeadLetterSweep what,
                                                              core::CallContext context) override;

 private:
  core::DeadLetters& letters_;
  PublishedMessages& messages_;
};

}  // namespace flexi::services::broker
