// SPDX-License-Identifier: Apache-2.0
#pragma once

// Apache Parquet. We encode the pages, and DuckDB decodes them.

#include <cstdint>
#include <memory>
#include <string_view>

#include "formats/container_formats.hpp"

namespace flexi::formats::parquet {

core::Result<std::unique_ptr<ContainerReader>> open_reader(int fd, std::uint64_t skip);
std::unique_ptr<FileWriter> make_writer(std::string_view codec, ByteSink sink);

extern const ContainerFormat kParquet;

}  // namespace flexi::formats::parquet
