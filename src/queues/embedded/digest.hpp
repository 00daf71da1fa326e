// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "core/request.hpp"

namespace flexi::queues::embedded {

/// 64 bits that tell one payload from another. Stored: must never change.
/// Source: MurmurHash64A, Austin Appleby, public domain
std::int64_t digest_of(std::string_view payload);
/// @param json the payload as it is queued
std::int64_t digest_of(const core::Payload& payload, std::string_view json);

}  // namespace flexi::queues::embedded
