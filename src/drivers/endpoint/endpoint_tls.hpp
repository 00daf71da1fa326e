// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/net/tls.hpp"

namespace flexi::drivers {

/// Options of an address over TLS, with the names that they have in `[tls]`.
struct EndpointTls {
  runtime::net::TlsFiles files{};

  void describe(runtime::OptionVisitor& v) {
    v.field("ca_file", files.ca_file,
            "PEM file with the authorities that may sign the server's certificate; empty: the system's");
    v.field("certificate_file", files.certificate_file, "PEM file with the certificate that is shown to the server");
    v.field("key_file", files.key_file, "PEM file with its key");
    v.field("verify", files.verify,
            "Check the server's certificate, and that it is for its host name; false is for a test only");
  }

  /// @param secure the address's scheme is one over TLS
  /// @return what is wrong with the files; empty: nothing
  std::string problem(bool secure) const {
    const auto& [certificate, key, authorities, verify] = files;
    if (!secure)
      return certificate.empty() && key.empty() && authorities.empty() && verify
                 ? ""
                 : "TLS options require the TLS scheme";
    if (certificate.empty() != key.empty()) return "certificate_file and key_file must be set together";
    const auto problems = runtime::net::Tls::check(runtime::net::Tls::End::client, files);
    return problems.empty() ? "" : problems.front().path + ": " + problems.front().message;
  }
};

}  // namespace flexi::drivers
