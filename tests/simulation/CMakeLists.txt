# SPDX-License-Identifier: Apache-2.0
flexi_test(simulation_test SOURCES cluster_test.cpp scenario_test.cpp simulation_test.cpp steps_test.cpp world.cpp LINKS flexi_pipeline flexi_journal TIMEOUT 300)
