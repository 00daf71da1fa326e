# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_journald SOURCES entry.cpp journald.cpp reader.cpp journal_files.cpp positions.cpp LINKS flexi_endpoint PRIVATE_LINKS flexi_formats)
flexi_test(journald_test SOURCES positions_test.cpp LINKS flexi_connector_journald)
