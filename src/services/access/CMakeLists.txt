# SPDX-License-Identifier: Apache-2.0
find_package(fmt REQUIRED)
flexi_library(flexi_access
  SOURCES credentials.cpp delay_quota.cpp due_check.cpp gate.cpp policy.cpp refusals.cpp
  LINKS flexi_policies PRIVATE_LINKS fmt::fmt-header-only)
flexi_test(access_test SOURCES gate_test.cpp LINKS flexi_access)
