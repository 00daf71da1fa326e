flexi_library(flexi_core SOURCES asio.cpp batch.cpp dead_letters.cpp error.cpp hops.cpp message_id.cpp payload.cpp progress.cpp random.cpp request.cpp call_context.cpp source_hop.cpp timestamp.cpp via.cpp diagnostics.cpp)
# The one precompiled header: what almost every source needs, and nothing of a single adapter's. The tests have it with GoogleTest.
# The ports of flows and stores are left out, so that changing one does not recompile everything.
# GCC instantiates the templates that it uses again in every unit, so a header that few units need would cost time here.
set(core_headers transport.hpp timestamp.hpp)
set(standard_headers <filesystem> <fstream> <future> <list> <random> <set>)
target_precompile_headers(flexi_core PRIVATE precompiled.hpp ${standard_headers} ${core_headers})
flexi_test(core_test SOURCES core_test.cpp batch_test.cpp temporaries_test.cpp LINKS flexi_core)
if(TARGET core_test)
  target_precompile_headers(core_test PRIVATE precompiled.hpp <gtest/gtest.h> <gmock/gmock.h> ${standard_headers} ${core_headers})
endif()
# A package keeps its headers' old times, so an upgraded one would go unseen, and its former text would stay precompiled. dpkg's list
# of a package's files is as new as its installation.
file(GLOB installed /var/lib/dpkg/info/libc6-dev*.list /var/lib/dpkg/info/linux-libc-dev*.list /var/lib/dpkg/info/libboost1.*-dev*.list
                    /var/lib/dpkg/info/libgtest-dev*.list)
foreach(target flexi_core core_test)
  set_property(SOURCE ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx.cxx PROPERTY OBJECT_DEPENDS "${installed}")
endforeach()
