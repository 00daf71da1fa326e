# SPDX-License-Identifier: Apache-2.0
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
flexi_library(flexi_connector_otlp
  SOURCES exchange.cpp http1.cpp http2.cpp otlp.cpp records.cpp request_parser.cpp
  LINKS flexi_endpoint flexi_tcp PRIVATE_LINKS flexi_beast flexi_formats flexi_otlp_schema OpenSSL::Crypto PkgConfig::NGHTTP2)
flexi_fuzz(otlp_fuzz SOURCES otlp_fuzz.cpp LINKS flexi_connector_otlp)
