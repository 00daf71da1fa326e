# SPDX-License-Identifier: Apache-2.0
flexi_test(released_addresses_test SOURCES released_addresses_test.cpp LINKS flexi_apps_copy Boost::json TIMEOUT 300)
if(TARGET released_addresses_test)
  target_compile_definitions(released_addresses_test PRIVATE FLEXI_RELEASED_FOLDER="${CMAKE_CURRENT_SOURCE_DIR}")
endif()
