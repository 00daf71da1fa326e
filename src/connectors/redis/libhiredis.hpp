// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <hiredis/hiredis.h>

#include "runtime/late_library.hpp"

namespace flexi::connectors::redis {

FLEXI_OPTIONAL_LIBRARY(libhiredis, "libhiredis.so.0.14", "sources and destinations in Redis");
FLEXI_LATE(libhiredis, freeReplyObject);
FLEXI_LATE(libhiredis, redisReaderCreate);
FLEXI_LATE(libhiredis, redisReaderFeed);
FLEXI_LATE(libhiredis, redisReaderFree);
FLEXI_LATE(libhiredis, redisReaderGetReply);

}  // namespace flexi::connectors::redis
