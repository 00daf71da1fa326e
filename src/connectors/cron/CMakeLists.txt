# SPDX-License-Identifier: Apache-2.0
find_library(CCTZ cctz REQUIRED)
flexi_library(flexi_connector_cron SOURCES cron.cpp schedule.cpp LINKS flexi_endpoint PRIVATE_LINKS ${CCTZ})
flexi_test(cron_test SOURCES cron_test.cpp schedule_test.cpp LINKS flexi_connector_cron)
