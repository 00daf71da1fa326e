// SPDX-License-Identifier: Apache-2.0
// The functions of libcurl that only this folder needs.
#pragma once

#include "runtime/libcurl.hpp"

namespace flexi::drivers::http {

FLEXI_LATE(libcurl, curl_getdate);
FLEXI_LATE(libcurl, curl_multi_add_handle);
FLEXI_LATE(libcurl, curl_multi_cleanup);
FLEXI_LATE(libcurl, curl_multi_info_read);
FLEXI_LATE(libcurl, curl_multi_init);
FLEXI_LATE(libcurl, curl_multi_perform);
FLEXI_LATE(libcurl, curl_multi_poll);
FLEXI_LATE(libcurl, curl_multi_remove_handle);

}  // namespace flexi::drivers::http
