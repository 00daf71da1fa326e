find_package(CLI11 CONFIG REQUIRED)
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
find_package(simdjson CONFIG REQUIRED)

# A library of its own, so that a new commit recompiles nothing else. The reflog changes whenever HEAD does.
if(FLEXI_SANITIZE)
  set(build_type sanitizer)
elseif(FLEXI_QUICK)
  set(build_type quick)
else()
  set(build_type release)
endif()
file(GLOB reflog ${CMAKE_SOURCE_DIR}/.git/logs/HEAD)
add_custom_command(OUTPUT build_info.cpp DEPENDS ${reflog} ${CMAKE_SOURCE_DIR}/cmake/WriteBuildInfo.cmake VERBATIM
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DBUILD_TYPE=${build_type} -DOUTPUT=build_info.cpp -P ${CMAKE_SOURCE_DIR}/cmake/WriteBuildInfo.cmake)
add_library(flexi_build_info STATIC ${CMAKE_CURRENT_BINARY_DIR}/build_info.cpp)
target_include_directories(flexi_build_info PRIVATE ${CMAKE_SOURCE_DIR}/src)

# Each folder is one library, and links only folders before it.
foreach(folder client flows config server backup transfer subset copy mirror cut_over sync inspect cli)
  add_subdirectory(${folder})
endforeach()

add_executable(flexiconnect $<$<BOOL:${FLEXI_QUICK}>:optimised_templates.cpp> main.cpp)
set_source_files_properties(optimised_templates.cpp PROPERTIES COMPILE_OPTIONS -O2)
target_link_libraries(flexiconnect PRIVATE flexi_apps_cli flexi_allocator)
set_target_properties(flexiconnect PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR} BUILD_WITH_INSTALL_RPATH ON)

flexi_test(apps_test SOURCES backup/backup_test.cpp flows/addresses/endpoint_names_test.cpp flows/adapters/queue_destination_test.cpp server/custom_actions_test.cpp server/data_directory_test.cpp server/letter_rules_test.cpp server/loop_back_test.cpp config/settings_test.cpp flows/admin/job_status_test.cpp LINKS flexi_apps_backup)
flexi_test(transfer_test SOURCES transfer/export_file_test.cpp transfer/transfer_test.cpp LINKS flexi_apps_transfer)
