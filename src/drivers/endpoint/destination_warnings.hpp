// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <utility>

#include "drivers/endpoint/warning_reporter.hpp"

namespace flexi::drivers {

/// A base for destinations that give each warning once.
/// Lifetime/threads: the destination's thread
class DestinationWarnings : public WarningReporter {
 public:
  void report_warnings_to(Warn warn) final { warn_ = std::move(warn); }

  /// Called before a replayed record is delivered. @param name the destination's
  void note_replay(const std::string& name) {
    if (overwrites_by_key())
      warn_once(
          name +
          ": a replayed message overwrites later changes of its key. If there were any, send the current values again");
  }

 protected:
  virtual bool overwrites_by_key() const { return false; }
  const Warn& warning_sink() const { return warn_; }
  /// @param warning one of a bounded set of texts
  void warn_once(const std::string& warning) {
    if (given_.insert(warning).second) warn_(warning);
  }

 private:
  Warn warn_ = [](const std::string&) {};
  std::set<std::string> given_;
};

}  // namespace flexi::drivers
