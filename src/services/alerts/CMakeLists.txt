# SPDX-License-Identifier: Apache-2.0
find_package(simdjson CONFIG REQUIRED)
flexi_library(flexi_alerts SOURCES alert_board.cpp alert_form.cpp alert_options.cpp alert_service.cpp conditions.cpp progress_watch.cpp LINKS flexi_core flexi_runtime PRIVATE_LINKS simdjson::simdjson)
flexi_test(alerts_test SOURCES alerts_test.cpp progress_watch_test.cpp LINKS flexi_alerts)
