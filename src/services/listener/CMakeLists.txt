# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_listener SOURCES dead_letter_search.cpp dead_letter_service.cpp joined_dead_letters.cpp listener.cpp merged_dead_letters.cpp LINKS flexi_runtime)
flexi_test(listener_test SOURCES joined_dead_letters_test.cpp listener_test.cpp LINKS flexi_listener)
