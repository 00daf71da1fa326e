# SPDX-License-Identifier: Apache-2.0
find_package(rabbitmq-c CONFIG REQUIRED)
flexi_library(flexi_queue_rabbitmq
  SOURCES client.cpp codec.cpp consumer.cpp depths.cpp events.cpp failures.cpp letters.cpp
          publisher.cpp queue_administration.cpp recovering_connection.cpp replies.cpp rescue.cpp runs.cpp sequencer.cpp
          topology.cpp transport.cpp workers.cpp
  LINKS flexi_core flexi_runtime flexi_net flexi_admission flexi_amqp
  PRIVATE_LINKS flexi_content flexi_json_codec rabbitmq::rabbitmq)
flexi_test(amqp_test SOURCES codec_test.cpp consumer_test.cpp depths_test.cpp publisher_test.cpp runs_test.cpp LINKS flexi_queue_rabbitmq rabbitmq::rabbitmq)
# These need RabbitMQ and say so where there is none.
flexi_test(amqp_amqptest SOURCES broken_amqptest.cpp consume_amqptest.cpp publish_amqptest.cpp LINKS flexi_queue_rabbitmq rabbitmq::rabbitmq)
flexi_fuzz(amqp_codec_fuzz SOURCES amqp_codec_fuzz.cpp LINKS flexi_queue_rabbitmq rabbitmq::rabbitmq)
flexi_bench(amqp_bench SOURCES amqp_bench.cpp LINKS flexi_queue_rabbitmq rabbitmq::rabbitmq flexi_allocator)
