// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <mosquitto.h>
#include <mqtt_protocol.h>

#include "runtime/late_library.hpp"

namespace flexi::connectors::mqtt {

FLEXI_OPTIONAL_LIBRARY(libmosquitto, "libmosquitto.so.1", "sources and destinations in MQTT");
FLEXI_LATE(libmosquitto, mosquitto_connack_string);
FLEXI_LATE(libmosquitto, mosquitto_connect_bind_v5);
FLEXI_LATE(libmosquitto, mosquitto_connect_v5_callback_set);
FLEXI_LATE(libmosquitto, mosquitto_destroy);
FLEXI_LATE(libmosquitto, mosquitto_disconnect);
FLEXI_LATE(libmosquitto, mosquitto_disconnect_v5_callback_set);
FLEXI_LATE(libmosquitto, mosquitto_int_option);
FLEXI_LATE(libmosquitto, mosquitto_lib_init);
FLEXI_LATE(libmosquitto, mosquitto_log_callback_set);
FLEXI_LATE(libmosquitto, mosquitto_loop_misc);
FLEXI_LATE(libmosquitto, mosquitto_loop_read);
FLEXI_LATE(libmosquitto, mosquitto_loop_write);
FLEXI_LATE(libmosquitto, mosquitto_message_v5_callback_set);
FLEXI_LATE(libmosquitto, mosquitto_new);
FLEXI_LATE(libmosquitto, mosquitto_property_add_int32);
FLEXI_LATE(libmosquitto, mosquitto_property_add_string);
FLEXI_LATE(libmosquitto, mosquitto_property_add_string_pair);
FLEXI_LATE(libmosquitto, mosquitto_property_free_all);
FLEXI_LATE(libmosquitto, mosquitto_property_identifier);
FLEXI_LATE(libmosquitto, mosquitto_property_next);
FLEXI_LATE(libmosquitto, mosquitto_property_read_byte);
FLEXI_LATE(libmosquitto, mosquitto_property_read_string);
FLEXI_LATE(libmosquitto, mosquitto_property_read_string_pair);
FLEXI_LATE(libmosquitto, mosquitto_pub_topic_check);
FLEXI_LATE(libmosquitto, mosquitto_publish_v5);
FLEXI_LATE(libmosquitto, mosquitto_publish_v5_callback_set);
FLEXI_LATE(libmosquitto, mosquitto_reason_string);
FLEXI_LATE(libmosquitto, mosquitto_socket);
FLEXI_LATE(libmosquitto, mosquitto_ssl_get);
FLEXI_LATE(libmosquitto, mosquitto_strerror);
FLEXI_LATE(libmosquitto, mosquitto_sub_topic_check);
FLEXI_LATE(libmosquitto, mosquitto_subscribe_v5);
FLEXI_LATE(libmosquitto, mosquitto_subscribe_v5_callback_set);
FLEXI_LATE(libmosquitto, mosquitto_threaded_set);
FLEXI_LATE(libmosquitto, mosquitto_tls_insecure_set);
FLEXI_LATE(libmosquitto, mosquitto_tls_opts_set);
FLEXI_LATE(libmosquitto, mosquitto_tls_set);
FLEXI_LATE(libmosquitto, mosquitto_topic_matches_sub);
FLEXI_LATE(libmosquitto, mosquitto_unsubscribe);
FLEXI_LATE(libmosquitto, mosquitto_username_pw_set);
FLEXI_LATE(libmosquitto, mosquitto_validate_utf8);
FLEXI_LATE(libmosquitto, mosquitto_want_write);

}  // namespace flexi::connectors::mqtt
