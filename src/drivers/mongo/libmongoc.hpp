// SPDX-License-Identifier: Apache-2.0
// Private to the sources of the MongoDB store and connector.
#pragma once

#include <mongoc/mongoc.h>
#include <sys/mman.h>
#include <unistd.h>

#include <string>

#include "runtime/late_library.hpp"

namespace flexi::drivers::mongo {

FLEXI_LATE_LIBRARY(libmongoc, "libmongoc-1.0.so.0", "logs in MongoDB");
FLEXI_LATE(libmongoc, mongoc_client_command_simple);
FLEXI_LATE(libmongoc, mongoc_client_command_with_opts);
FLEXI_LATE(libmongoc, mongoc_client_destroy);
FLEXI_LATE(libmongoc, mongoc_client_get_collection);
FLEXI_LATE(libmongoc, mongoc_client_get_uri);
FLEXI_LATE(libmongoc, mongoc_client_new_from_uri_with_error);
FLEXI_LATE(libmongoc, mongoc_client_pool_destroy);
FLEXI_LATE(libmongoc, mongoc_client_pool_new_with_error);
FLEXI_LATE(libmongoc, mongoc_client_pool_pop);
FLEXI_LATE(libmongoc, mongoc_client_pool_push);
FLEXI_LATE(libmongoc, mongoc_client_pool_set_error_api);
FLEXI_LATE(libmongoc, mongoc_client_reset);
FLEXI_LATE(libmongoc, mongoc_client_select_server);
FLEXI_LATE(libmongoc, mongoc_client_session_append);
FLEXI_LATE(libmongoc, mongoc_client_session_destroy);
FLEXI_LATE(libmongoc, mongoc_client_session_get_lsid);
FLEXI_LATE(libmongoc, mongoc_client_set_error_api);
FLEXI_LATE(libmongoc, mongoc_client_set_stream_initiator);
FLEXI_LATE(libmongoc, mongoc_client_start_session);
FLEXI_LATE(libmongoc, mongoc_collection_aggregate);
FLEXI_LATE(libmongoc, mongoc_collection_delete_many);
FLEXI_LATE(libmongoc, mongoc_collection_destroy);
FLEXI_LATE(libmongoc, mongoc_collection_find_with_opts);
FLEXI_LATE(libmongoc, mongoc_collection_insert_many);
FLEXI_LATE(libmongoc, mongoc_collection_set_write_concern);
FLEXI_LATE(libmongoc, mongoc_collection_update_one);
FLEXI_LATE(libmongoc, mongoc_cursor_destroy);
FLEXI_LATE(libmongoc, mongoc_cursor_error);
FLEXI_LATE(libmongoc, mongoc_cursor_next);
FLEXI_LATE(libmongoc, mongoc_init);
FLEXI_LATE(libmongoc, mongoc_log_set_handler);
FLEXI_LATE(libmongoc, mongoc_read_prefs_destroy);
FLEXI_LATE(libmongoc, mongoc_read_prefs_new);
FLEXI_LATE(libmongoc, mongoc_server_description_destroy);
FLEXI_LATE(libmongoc, mongoc_server_description_host);
FLEXI_LATE(libmongoc, mongoc_server_description_id);
FLEXI_LATE(libmongoc, mongoc_socket_connect);
FLEXI_LATE(libmongoc, mongoc_socket_new);
FLEXI_LATE(libmongoc, mongoc_stream_check_closed);
FLEXI_LATE(libmongoc, mongoc_stream_destroy);
FLEXI_LATE(libmongoc, mongoc_stream_read);
FLEXI_LATE(libmongoc, mongoc_stream_socket_new);
FLEXI_LATE(libmongoc, mongoc_stream_tls_handshake_block);
FLEXI_LATE(libmongoc, mongoc_stream_tls_new_with_hostname);
FLEXI_LATE(libmongoc, mongoc_stream_write);
FLEXI_LATE(libmongoc, mongoc_uri_copy);
FLEXI_LATE(libmongoc, mongoc_uri_destroy);
FLEXI_LATE(libmongoc, mongoc_uri_get_appname);
FLEXI_LATE(libmongoc, mongoc_uri_get_auth_source);
FLEXI_LATE(libmongoc, mongoc_uri_get_hosts);
FLEXI_LATE(libmongoc, mongoc_uri_get_option_as_bool);
FLEXI_LATE(libmongoc, mongoc_uri_get_option_as_int32);
FLEXI_LATE(libmongoc, mongoc_uri_get_option_as_utf8);
FLEXI_LATE(libmongoc, mongoc_uri_get_srv_hostname);
FLEXI_LATE(libmongoc, mongoc_uri_get_tls);
FLEXI_LATE(libmongoc, mongoc_uri_has_option);
FLEXI_LATE(libmongoc, mongoc_uri_new_with_error);
FLEXI_LATE(libmongoc, mongoc_uri_set_appname);
FLEXI_LATE(libmongoc, mongoc_uri_set_option_as_int32);
FLEXI_LATE(libmongoc, mongoc_write_concern_destroy);
FLEXI_LATE(libmongoc, mongoc_write_concern_new);
FLEXI_LATE(libmongoc, mongoc_write_concern_set_journal);
FLEXI_LATE(libmongoc, mongoc_write_concern_set_wmajority);

template <auto& destroy>
struct Destroy {
  void operator()(auto* what) const { destroy(what); }
};

/// The driver wants to be told once per process before anything else, and would write lines of its own to standard error.
inline void start_driver() {
  static const bool started = [] {
    mongoc_init();
    mongoc_log_set_handler(nullptr, nullptr);
    // Made for a tool of the driver's own; a process that is killed would leave it behind.
    ::shm_unlink(("/mongoc-" + std::to_string(::getpid())).c_str());
    return true;
  }();
  (void)started;
}

}  // namespace flexi::drivers::mongo
