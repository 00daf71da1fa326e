// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "core/result.hpp"

namespace flexi::apps {

/// Values that must not appear in any output, even if a server repeats them in its answer.
struct SecretValues {
  std::vector<std::string> values{};
  /// The text with *** in their places. Values of fewer than four bytes stay, because hiding them would garble it.
  std::string hide(std::string text) const;
};

/// The address of a webhook or service in `to`, as it is dialled.
struct ServiceAddress {
  std::string url;              ///< with its references expanded; an HTTP address without its login
  std::string authorization{};  ///< that login as a header's value
  SecretValues secrets{};

  static core::Result<ServiceAddress> of(const std::string& written);
};

}  // namespace flexi::apps
