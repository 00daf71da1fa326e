// SPDX-License-Identifier: Apache-2.0
#include "runtime/net/tls_options.hpp"

namespace flexi::runtime::net {

void TlsOptions::describe(runtime::OptionVisitor& v) {
  v.field("certificate_file", certificate_file,
          "PEM file with the certificate chain; enables TLS for HTTP, gRPC and RPC, and is the client certificate for "
          "servers that ask for one",
          {.audience = runtime::kEveryday});
  v.field("key_file", key_file, "PEM file with the certificate's key", {.audience = runtime::kEveryday});
  v.field("ca_file", ca_file,
          "PEM file with the authorities that may sign the certificates of https://, grpcs://, rpcs:// and amqps:// "
          "servers; empty: the system's",
          {.audience = runtime::kEveryday});
  v.field("verify", verify,
          "Verify the certificates and host names of these servers; false is unsafe, and only for tests");
  v.field("client_ca_file", client_ca_file,
          "PEM file with authorities; every caller must present a certificate signed by one of them (mutual TLS)");
}

runtime::Problems TlsOptions::validate() const {
  runtime::Problems problems;
  if (certificate_file.empty() != key_file.empty())
    problems.push_back({certificate_file.empty() ? "certificate_file" : "key_file",
                        "is missing: a certificate and its key must be set together"});
  if (!client_ca_file.empty() && certificate_file.empty())
    problems.push_back({"client_ca_file",
                        "requires certificate_file: callers can present a certificate only over TLS"});
  return problems;
}

}  // namespace flexi::runtime::net
