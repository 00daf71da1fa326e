# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_apps_backup
  SOURCES backup.cpp
  LINKS flexi_apps_server)
