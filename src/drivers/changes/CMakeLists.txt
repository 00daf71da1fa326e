# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_changes SOURCES change_event.cpp LINKS flexi_core flexi_runtime)
flexi_fuzz(change_event_fuzz SOURCES change_event_fuzz.cpp LINKS flexi_changes)
