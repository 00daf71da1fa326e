// SPDX-License-Identifier: Apache-2.0
#pragma once

// For tests of what speaks TLS.

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <cstdio>
#include <string>

namespace flexi::runtime::net {

struct TestCertificate {
  std::string certificate, key;  ///< files to write
  std::string names = "DNS:localhost,IP:127.0.0.1";
  long begins = -60, ends = 3600;  ///< seconds from now
};

/// A certificate that signs itself.
inline void write_certificate(const TestCertificate& wanted) {
  EVP_PKEY* key = EVP_EC_gen("P-256");
  X509* x509 = X509_new();
  X509_set_version(x509, 2);
  ASN1_INTEGER_set(X509_get_serialNumber(x509), 1);
  X509_gmtime_adj(X509_getm_notBefore(x509), wanted.begins);
  X509_gmtime_adj(X509_getm_notAfter(x509), wanted.ends);
  X509_set_pubkey(x509, key);
  auto* name = X509_get_subject_name(x509);
  X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, reinterpret_cast<const unsigned char*>("test"), -1, -1, 0);
  X509_set_issuer_name(x509, name);
  auto* san = X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, wanted.names.c_str());
  X509_add_ext(x509, san, -1);
  X509_EXTENSION_free(san);
  X509_sign(x509, key, EVP_sha256());
  auto* out = std::fopen(wanted.certificate.c_str(), "w");
  PEM_write_X509(out, x509);
  std::fclose(out);
  out = std::fopen(wanted.key.c_str(), "w");
  PEM_write_PrivateKey(out, key, nullptr, nullptr, 0, nullptr, nullptr);
  std::fclose(out);
  X509_free(x509);
  EVP_PKEY_free(key);
}

}  // namespace flexi::runtime::net
