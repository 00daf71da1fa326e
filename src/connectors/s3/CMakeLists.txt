# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_s3
  SOURCES address.cpp bucket.cpp credentials.cpp destination.cpp profile.cpp read_state.cpp s3.cpp signature.cpp
          source.cpp xml.cpp set_sketch.cpp upload.cpp file_set.cpp
  LINKS flexi_endpoint flexi_objects flexi_http_client PRIVATE_LINKS OpenSSL::Crypto)
flexi_test(s3_test SOURCES s3_test.cpp LINKS flexi_connector_s3)
flexi_fuzz(s3_fuzz SOURCES s3_fuzz.cpp LINKS flexi_connector_s3)
