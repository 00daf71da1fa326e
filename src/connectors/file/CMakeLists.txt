# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_file
  SOURCES byte_input.cpp checkpoint.cpp content_hash.cpp file_names.cpp read_files.cpp read_stream.cpp record_reader.cpp source.cpp text_buffer.cpp tracked_files.cpp
          destination.cpp file.cpp intent.cpp journal.cpp open_file.cpp stream_writer.cpp write_options.cpp rotation_index.cpp templated_destination.cpp
          path_pattern.cpp
  LINKS flexi_endpoint flexi_formats)
flexi_test(file_test SOURCES checkpoint_test.cpp file_test.cpp journal_test.cpp LINKS flexi_connector_file)
