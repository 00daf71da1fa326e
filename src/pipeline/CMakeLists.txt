# SPDX-License-Identifier: Apache-2.0
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
find_package(simdjson CONFIG REQUIRED)
flexi_library(flexi_pipeline SOURCES shape.cpp LINKS flexi_content flexi_sqlite PRIVATE_LINKS simdjson::simdjson OpenSSL::Crypto)
