# SPDX-License-Identifier: Apache-2.0
# cmake -DSOURCE=… -DBUILD_TYPE=… -DOUTPUT=… -P: writes the definitions of apps/cli/build_info.hpp.
set(commit "")
if(EXISTS ${SOURCE}/.git)
  execute_process(COMMAND git -C ${SOURCE} rev-parse --short HEAD OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(commit STREQUAL "")
  set(commit unknown)
endif()
file(WRITE ${OUTPUT} "#include \"apps/cli/build_info.hpp\"
const char* const flexi::apps::cli::kCommit = \"${commit}\";
const char* const flexi::apps::cli::kBuildType = \"${BUILD_TYPE}\";
")
