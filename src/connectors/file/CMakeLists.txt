# SPDX-License-Identifier: Apache-2.0
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
flexi_library(flexi_connector_file
  SOURCES byte_input.cpp checkpoint.cpp content_hash.cpp file_names.cpp read_files.cpp read_stream.cpp record_reader.cpp
          source.cpp text_buffer.cpp tracked_files.cpp destination.cpp file.cpp intent.cpp journal.cpp open_file.cpp
          stream_writer.cpp write_options.cpp rotation_index.cpp templated_destination.cpp folder_store.cpp
          read_container.cpp single_file.cpp staged_rows.cpp target_folders.cpp whole_file.cpp staged_path.cpp
          snapshot_rows.cpp page_cache.cpp log_owner.cpp packed_files.cpp short_mark.cpp tracked_marks.cpp
          rotated_files.cpp tracked_rotations.cpp file_set.cpp standard_output.cpp file_stamps.cpp
  LINKS flexi_endpoint flexi_formats PRIVATE_LINKS flexi_objects flexi_lz4_fields PkgConfig::LZ4 PkgConfig::XXHASH)
flexi_test(file_test SOURCES checkpoint_test.cpp file_test.cpp journal_test.cpp read_files_test.cpp rotation_test.cpp LINKS flexi_connector_file)
