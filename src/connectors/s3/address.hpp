// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>

#include "connectors/s3/signature.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "drivers/endpoint/endpoint_tls.hpp"

namespace flexi::connectors::s3 {

/// S3 allows 1,024, and generated names need the rest.
inline constexpr std::size_t kMaxTargetKeyBytes = 960;

/// A bucket, and how to reach it.
struct Address {
  std::string name{}, bucket{}, region{};
  std::string scheme{}, host{};  ///< "https://", and the header Host
  std::string path{};            ///< of the bucket: "/lake", or empty if the host names it
  Credentials login{};           ///< those in the address
  std::string profile{}, credentials = "auto";
  drivers::EndpointTls tls{};

  /// Reads the environment and the profile too.
  /// @param describe the other options
  static core::Result<Address> of(const drivers::Endpoint& endpoint, const runtime::Describe& describe);
};

/// A source's path as a pattern. One without wildcards is taken as a folder.
std::string key_pattern(const std::string& path);
/// "amazonaws.com", except in China.
std::string amazon_domain(const std::string& region);

}  // namespace flexi::connectors::s3
