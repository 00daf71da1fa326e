// SPDX-License-Identifier: Apache-2.0
#include "queues/embedded/digest.hpp"

#include "runtime/text/json.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::queues::embedded {

std::int64_t digest_of(std::string_view payload) { return static_cast<std::int64_t>(runtime::murmur64(payload)); }

std::int64_t digest_of(const core::Payload& payload, std::string_view json) {
  const auto* own = payload.get_if<core::Json>();
  return own && own->compared_by_value ? digest_of(runtime::text_to_compare(*own)) : digest_of(json);
}

}  // namespace flexi::queues::embedded
