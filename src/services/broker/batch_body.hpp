// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "core/result.hpp"
#include "runtime/config/options.hpp"

namespace flexi::services::broker {

/// A webhook's `batch_body`: JSON with {{ messages }} in place of the array of a batch.
struct BatchBody {
  static constexpr const char* kKey = "batch_body";
  std::string prefix{}, suffix{};  ///< around the elements, with the array's brackets; empty: it is not set

  /// @return invalid_argument unless the result is JSON, whatever the messages
  static core::Result<BatchBody> of(runtime::NamedAddress entry);
};

}  // namespace flexi::services::broker
