// SPDX-License-Identifier: Apache-2.0
#pragma once

// What connectors share to support address templates. A target is the path, topic or key that a template gives for one
// record.

#include <chrono>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/destination.hpp"
#include "drivers/endpoint/endpoint.hpp"

namespace flexi::drivers {

/// The fixed texts before, between and after the expressions of a template: {"out/", ".jsonl"}.
struct TargetPattern {
  std::vector<std::string> literals;
  std::vector<bool> deep{};  ///< for each expression, whether its value may have several levels; missing: no

  /// The target in which every expression has this value.
  std::string with(std::string_view value) const;
  /// Whether any target matches `glob`, in which ? and * match anything but the separator, and ** anything. Only a deep
  /// value contains the separator.
  bool overlaps(std::string_view glob, char separator = '\0') const;
};

/// What the levels of a target are.
enum class Levels { none, folders, topics };

/// Where a destination's address may have a template, and which values it takes.
struct TemplateSupport {
  std::string_view part;         ///< for messages: "topic"
  std::string_view option{};     ///< the option that has the template; empty: the path
  std::string_view forbidden{};  ///< in a value, in addition to control characters
  std::string_view forbidden_first{};
  std::size_t max_target_bytes = 1024;
  bool drops_leading_slash = false;  ///< of the path of an address without a host
  /// Why a whole target is invalid: "has …". Null or empty: it is valid.
  std::string (*target_problem)(std::string_view target) = nullptr;
  /// A destination that honours Outgoing::target. Null: the connector's usual one does.
  /// @param to has a sample value in place of each expression
  core::Result<std::unique_ptr<core::Destination>> (*destination)(const Endpoint& to,
                                                                  const TargetPattern& pattern) = nullptr;
  /// Whether a source of the same server could read one of the targets. Null: its address does not tell.
  bool (*is_read_by)(const Endpoint& from, const TargetPattern& pattern) = nullptr;
  Levels levels = Levels::none;
  char level_separator = '/';
};

/// Calls `deliver` with the records of each target, in their order, beginning with the target of the oldest. Stops at
/// an error, and begins no further target after `last_start`.
/// @param concurrency how many threads may call it at once
core::Result<void> deliver_by_target(const core::Delivery& delivery, std::chrono::steady_clock::time_point last_start,
                                     const std::function<core::Result<void>(const std::string& target,
                                                                            const core::Delivery& part)>& deliver,
                                     std::size_t concurrency = 1);

/// For a target that cannot be written, although others can.
void reject_unfinished(std::span<core::Outgoing> records, const core::Error& error);

}  // namespace flexi::drivers
