// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/batch.hpp"
#include "core/diagnostics.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps::cli {

/// The messages that `try` is given.
struct TryInput {
  std::string file = "-";
  bool is_live = false, is_whole = false;
  std::uint64_t limit = 10;
  std::string key{};
  std::vector<std::string> headers{}, origin{};  ///< NAME=VALUE

  /// @param host for origin('host')
  core::Result<core::Batch> read(const services::broker::CustomActionOptions& action, const std::string& host,
                                 const core::Diagnostics& diagnostics) const;
};

}  // namespace flexi::apps::cli
