flexi_library(flexi_core SOURCES asio.cpp batch.cpp dead_letters.cpp error.cpp hops.cpp message_id.cpp payload.cpp progress.cpp random.cpp request.cpp call_context.cpp source_hop.cpp timestamp.cpp via.cpp diagnostics.cpp)
# The one precompiled header: what almost every source needs, and nothing of a single adapter's. The tests have it with GoogleTest.
# The ports of flows and stores are left out, so that changing one does not recompile everything.
set(core_headers transport.hpp dead_letters.hpp ledger.hpp receipt.hpp timestamp.hpp)
set(standard_headers <filesystem> <fstream> <future> <list> <random> <set>)
find_package(simdjson CONFIG REQUIRED)
target_compile_definitions(flexi_core PRIVATE $<TARGET_PROPERTY:simdjson::simdjson,INTERFACE_COMPILE_DEFINITIONS>)
target_precompile_headers(flexi_core PRIVATE precompiled.hpp <simdjson.h> <boost/json.hpp> ${standard_headers} ${core_headers})
# The quick build compiles that header's functions once, instead of in each unit that calls them. The object is linked by its path,
# so that no compilation waits for it. This has been tested only with clang 16 and lld.
if(FLEXI_QUICK AND LLD AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND compiler_version EQUAL 16)
  set(precompiled ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/flexi_core.dir/cmake_pch.hxx.pch)
  set(object ${CMAKE_CURRENT_BINARY_DIR}/precompiled.o)
  target_precompile_headers(flexi_core PRIVATE precompiled_instances.hpp)
  target_compile_options(flexi_core PRIVATE -fpch-codegen)
  add_custom_command(OUTPUT ${object} DEPENDS ${precompiled} COMMAND ${CMAKE_CXX_COMPILER} -c ${precompiled} -o ${object} VERBATIM)
  add_custom_target(precompiled_object DEPENDS ${object})
  target_link_libraries(flexi_core INTERFACE ${object})
  target_link_options(flexi_core INTERFACE LINKER:--gc-sections)  # its unused functions refer to libraries that are not linked
endif()
flexi_test(core_test SOURCES core_test.cpp batch_test.cpp LINKS flexi_core)
if(TARGET core_test)
  target_precompile_headers(core_test PRIVATE precompiled.hpp <gtest/gtest.h> <gmock/gmock.h> ${standard_headers} ${core_headers})
endif()
# A package keeps its headers' old times, so an upgraded one would go unseen, and clang refuses what was precompiled of the former. dpkg's list
# of a package's files is as new as its installation.
file(GLOB installed /var/lib/dpkg/info/libc6-dev*.list /var/lib/dpkg/info/linux-libc-dev*.list /var/lib/dpkg/info/libstdc++-*-dev*.list
                    /var/lib/dpkg/info/libboost1.*-dev*.list /var/lib/dpkg/info/libclang-common-*-dev*.list
                    /var/lib/dpkg/info/libgtest-dev*.list)
foreach(target flexi_core core_test)
  set_property(SOURCE ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx.cxx PROPERTY OBJECT_DEPENDS "${installed}")
endforeach()
