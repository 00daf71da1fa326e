// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <librdkafka/rdkafka.h>

#include "runtime/late_library.hpp"

namespace flexi::connectors::kafka {

FLEXI_OPTIONAL_LIBRARY(librdkafka, "librdkafka.so.1", "sources and destinations in Kafka");
FLEXI_LATE(librdkafka, rd_kafka_assign);
FLEXI_LATE(librdkafka, rd_kafka_assignment_lost);
FLEXI_LATE(librdkafka, rd_kafka_commit);
FLEXI_LATE(librdkafka, rd_kafka_committed);
FLEXI_LATE(librdkafka, rd_kafka_conf_destroy);
FLEXI_LATE(librdkafka, rd_kafka_conf_new);
FLEXI_LATE(librdkafka, rd_kafka_conf_set);
FLEXI_LATE(librdkafka, rd_kafka_conf_set_dr_msg_cb);
FLEXI_LATE(librdkafka, rd_kafka_conf_set_error_cb);
FLEXI_LATE(librdkafka, rd_kafka_conf_set_log_cb);
FLEXI_LATE(librdkafka, rd_kafka_conf_set_opaque);
FLEXI_LATE(librdkafka, rd_kafka_conf_set_rebalance_cb);
FLEXI_LATE(librdkafka, rd_kafka_conf_set_socket_cb);
FLEXI_LATE(librdkafka, rd_kafka_consumer_close);
FLEXI_LATE(librdkafka, rd_kafka_consumer_poll);
FLEXI_LATE(librdkafka, rd_kafka_destroy);
FLEXI_LATE(librdkafka, rd_kafka_err2str);
FLEXI_LATE(librdkafka, rd_kafka_error_code);
FLEXI_LATE(librdkafka, rd_kafka_error_destroy);
FLEXI_LATE(librdkafka, rd_kafka_flush);
FLEXI_LATE(librdkafka, rd_kafka_header_get_all);
FLEXI_LATE(librdkafka, rd_kafka_message_destroy);
FLEXI_LATE(librdkafka, rd_kafka_message_headers);
FLEXI_LATE(librdkafka, rd_kafka_message_status);
FLEXI_LATE(librdkafka, rd_kafka_message_timestamp);
FLEXI_LATE(librdkafka, rd_kafka_metadata);
FLEXI_LATE(librdkafka, rd_kafka_metadata_destroy);
FLEXI_LATE(librdkafka, rd_kafka_new);
FLEXI_LATE(librdkafka, rd_kafka_offsets_for_times);
FLEXI_LATE(librdkafka, rd_kafka_outq_len);
FLEXI_LATE(librdkafka, rd_kafka_poll);
FLEXI_LATE(librdkafka, rd_kafka_produceva);
FLEXI_LATE(librdkafka, rd_kafka_purge);
FLEXI_LATE(librdkafka, rd_kafka_query_watermark_offsets);
FLEXI_LATE(librdkafka, rd_kafka_subscribe);
FLEXI_LATE(librdkafka, rd_kafka_topic_destroy);
FLEXI_LATE(librdkafka, rd_kafka_topic_new);
FLEXI_LATE(librdkafka, rd_kafka_topic_partition_list_add);
FLEXI_LATE(librdkafka, rd_kafka_topic_partition_list_destroy);
FLEXI_LATE(librdkafka, rd_kafka_topic_partition_list_new);

}  // namespace flexi::connectors::kafka
