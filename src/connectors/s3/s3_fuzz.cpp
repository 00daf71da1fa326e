// SPDX-License-Identifier: Apache-2.0
// Listings, profiles and checkpoints.
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "connectors/s3/profile.hpp"
#include "connectors/s3/read_state.hpp"
#include "connectors/s3/xml.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace s3 = flexi::connectors::s3;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  (void)s3::parse_listing(input);
  s3::Profile profile;
  s3::read_section(input, "default", profile);
  const auto checkpoint = s3::ReadState::decode(input).encode();
  if (s3::element_text(input, "Key").size() > size || s3::ReadState::decode(checkpoint).encode() != checkpoint)
    std::abort();
  return 0;
}
