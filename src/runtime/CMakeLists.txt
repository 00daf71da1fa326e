find_package(spdlog CONFIG REQUIRED)
find_package(tomlplusplus CONFIG REQUIRED)
find_package(prometheus-cpp CONFIG REQUIRED)
find_package(simdjson CONFIG REQUIRED)
find_package(ZLIB REQUIRED)
find_library(UNISTRING unistring REQUIRED)
flexi_library(flexi_runtime
  SOURCES async/attempt.cpp text/base64.cpp async/blocking_pool.cpp telemetry/buckets.cpp text/charset.cpp
          text/compact_json.cpp async/completion.cpp url/address_secrets.cpp config/config.cpp config/config_check.cpp
          config/config_print.cpp async/coroutine_pool.cpp async/event_buffer.cpp text/gzip.cpp text/json.cpp
          text/json_fault.cpp text/known_ids_json.cpp late_library.cpp telemetry/log_sink.cpp telemetry/metrics.cpp
          text/moment.cpp new_file.cpp page_budget.cpp telemetry/readiness.cpp text/refused_json.cpp retention_guard.cpp
          text/search_terms.cpp config/service_links.cpp service_manager.cpp async/shards.cpp config/spelling.cpp
          async/task_scope.cpp config/references.cpp text/cell_values.cpp text/json_members.cpp text/text_file.cpp
          config/toml_advice.cpp text/trace_json.cpp config/typed_values.cpp text/unicode.cpp config/units.cpp
          url/url_login.cpp url/percent_coding.cpp url/query.cpp url/resolution.cpp url/url_parts.cpp url/oauth.cpp
          text/lists.cpp text/json_scanner.cpp telemetry/diagnostic_log.cpp telemetry/process_metrics.cpp text/field_condition.cpp
          output_files.cpp temporary_file.cpp async/deferred_signals.cpp async/side_requests.cpp async/slow_call.cpp
          async/wait_observer.cpp values/binary_text.cpp values/date_time.cpp values/numbers.cpp values/value_text.cpp
  LINKS flexi_core
  PRIVATE_LINKS Boost::json spdlog::spdlog tomlplusplus::tomlplusplus prometheus-cpp::core simdjson::simdjson ZLIB::ZLIB ${UNISTRING})
flexi_test(runtime_test SOURCES text/base64_test.cpp text/cell_values_test.cpp telemetry/buckets_test.cpp config/config_test.cpp async/coroutine_pool_test.cpp text/gzip_test.cpp text/json_fault_test.cpp text/json_test.cpp late_library_test.cpp text/moment_test.cpp new_file_test.cpp page_budget_test.cpp retention_guard_test.cpp runtime_test.cpp text/search_terms_test.cpp config/service_links_test.cpp service_manager_test.cpp text/text_file_test.cpp config/toml_advice_test.cpp config/typed_values_test.cpp text/unicode_test.cpp config/units_test.cpp url/url_login_test.cpp url/url_test.cpp LINKS flexi_runtime)
flexi_fuzz(config_fuzz SOURCES config/config_fuzz.cpp LINKS flexi_runtime)
flexi_test(diagnostic_log_test SOURCES telemetry/diagnostic_log_test.cpp LINKS flexi_runtime)
flexi_test(json_scanner_test SOURCES text/json_scanner_test.cpp LINKS flexi_runtime Boost::json)
flexi_fuzz(json_scanner_fuzz SOURCES text/json_scanner_fuzz.cpp LINKS flexi_runtime simdjson::simdjson)
flexi_test(json_reader_test SOURCES text/json_reader_test.cpp text/byte_search_test.cpp LINKS flexi_runtime simdjson::simdjson)
add_subdirectory(net)
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/policies/CMakeLists.txt)
  add_subdirectory(policies)
endif()
flexi_test(values_test SOURCES values/binary_text_test.cpp values/date_time_test.cpp values/numbers_test.cpp values/value_text_test.cpp LINKS flexi_runtime)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
flexi_library(flexi_lz4_fields SOURCES text/lz4_fields.cpp LINKS flexi_core)
flexi_test(lz4_fields_test SOURCES text/lz4_fields_test.cpp LINKS flexi_lz4_fields PkgConfig::LZ4)
flexi_test(background_job_test SOURCES async/background_job_test.cpp LINKS flexi_runtime)
flexi_test(temporary_file_test SOURCES temporary_file_test.cpp LINKS flexi_runtime)
flexi_test(side_requests_test SOURCES async/side_requests_test.cpp LINKS flexi_runtime)
