# SPDX-License-Identifier: Apache-2.0
find_package(simdjson CONFIG REQUIRED)
flexi_library(flexi_json_codec SOURCES body_text.cpp caller.cpp json_codec.cpp service_answer.cpp text_answer.cpp LINKS flexi_core flexi_runtime PRIVATE_LINKS simdjson::simdjson)
flexi_library(flexi_admission SOURCES admission.cpp LINKS flexi_core flexi_runtime flexi_net)
flexi_library(flexi_content
  SOURCES content.cpp digest_id.cpp
  LINKS flexi_core flexi_runtime PRIVATE_LINKS simdjson::simdjson)
flexi_test(admission_test SOURCES admission_test.cpp LINKS flexi_admission)
flexi_test(content_test SOURCES content_test.cpp LINKS flexi_content)
flexi_test(json_codec_test SOURCES body_text_test.cpp json_codec_test.cpp LINKS flexi_json_codec)
flexi_fuzz(json_codec_fuzz SOURCES json_codec_fuzz.cpp LINKS flexi_json_codec)
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
target_link_libraries(flexi_content PRIVATE OpenSSL::Crypto)
