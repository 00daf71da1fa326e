// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/file.hpp"

namespace flexi::connectors::file {

const Connector kConnector{
    .schemes = {"file"},
    .source = make_source,
    .destination = make_destination,
    .position = Connector::Position::checkpoint,
    .can_peek = true,
    .summary = "Lines, CSV rows or JSON values of a file, a folder or a pattern; - is standard input or output",
    .example = "file:orders.csv?format=csv",
    .guarantees = "Order is kept. Each message is stored once, except on standard input, standard output and pipes, and with once=no."};

}  // namespace flexi::connectors::file
