# SPDX-License-Identifier: Apache-2.0
# Sets CHART_JS and CHART_JS_LICENCE, from Debian's package or from npm's. The repository has no copy of Chart.js.
find_file(CHART_JS chart.min.js NO_DEFAULT_PATH
          PATHS /usr/share/javascript ${CMAKE_SOURCE_DIR}/build/node_modules /usr/local/lib/node_modules /usr/lib/node_modules
          PATH_SUFFIXES chart.js chart.js/dist)
if(NOT EXISTS "${CHART_JS}")
  message(FATAL_ERROR "Chart.js 3 was not found. Install Debian's libjs-chart.js, pass -DCHART_JS=/path/to/chart.min.js, or run:\n"
                      "  npm install --prefix build chart.js@3.9.1")
endif()
get_filename_component(chart_folder "${CHART_JS}" DIRECTORY)
find_file(CHART_JS_LICENCE NAMES LICENSE.md copyright PATHS ${chart_folder} ${chart_folder}/.. /usr/share/doc/libjs-chart.js NO_DEFAULT_PATH)
if(NOT EXISTS "${CHART_JS_LICENCE}")
  message(FATAL_ERROR "The licence of ${CHART_JS} was not found, and the program must include it. Pass -DCHART_JS_LICENCE=/path/to/LICENSE.md.")
endif()
