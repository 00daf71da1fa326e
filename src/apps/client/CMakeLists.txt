# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_apps_client
  SOURCES exchange.cpp http_call.cpp secret.cpp
  LINKS flexi_runtime Boost::json)
