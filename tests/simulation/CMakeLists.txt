# SPDX-License-Identifier: Apache-2.0
flexi_test(simulation_test SOURCES cluster_test.cpp scenario_test.cpp simulation_test.cpp steps_test.cpp world.cpp unwritten_test.cpp parts_test.cpp health_test.cpp LINKS flexi_pipeline flexi_journal TIMEOUT 300)
flexi_test(objects_test SOURCES objects_test.cpp LINKS flexi_pipeline flexi_journal flexi_objects TIMEOUT 300)
