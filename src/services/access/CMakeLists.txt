# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_access
  SOURCES credentials.cpp delay_quota.cpp due_check.cpp gate.cpp policy.cpp refusals.cpp
  LINKS flexi_policies)
flexi_test(access_test SOURCES gate_test.cpp LINKS flexi_access)
