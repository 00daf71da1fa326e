// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <mutex>
#include <string>

#include "apps/copy/copy.hpp"

namespace flexi::apps::cli {

/// What `copy` prints on standard error. A terminal has one progress line that changes; a log gets one every 30 s.
/// Lifetime/threads: any thread
class CopyReport {
 public:
  explicit CopyReport(const CopyRequest& request) : request_(request) {}

  void notice(std::string_view text);
  void progress(const Copied& copied);
  /// Prints what went wrong, what to do about it, and the summary. @return an ExitCode
  int finish(const Copied& copied, bool as_json);

 private:
  using Clock = std::chrono::steady_clock;
  double seconds() const { return std::chrono::duration<double>(Clock::now() - began_).count(); }
  std::string bar(const Copied& copied) const;
  void advise(const Copied& copied);

  const CopyRequest& request_;
  std::mutex mutex_;
  Clock::time_point began_ = Clock::now(), sampled_at_ = began_, logged_at_ = began_;
  std::int64_t sampled_count_ = 0;
  double rate_ = 0;
};

}  // namespace flexi::apps::cli
