// SPDX-License-Identifier: Apache-2.0
#include "runtime/net/system_trust.hpp"

#include <openssl/x509.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <new>

namespace flexi::runtime::net {

namespace {

using Clock = std::chrono::steady_clock;

// The store also keeps what it has found in the certificate directories, which are not watched.
constexpr std::chrono::minutes kMaxAge{1};

struct Cache {
  std::mutex mutex;
  std::shared_ptr<X509_STORE> store;
  std::filesystem::file_time_type modified;
  Clock::time_point expires;
};

std::filesystem::file_time_type bundle_modified() {
  const char* configured = std::getenv(X509_get_default_cert_file_env());
  std::error_code missing;
  return std::filesystem::last_write_time(configured != nullptr ? configured : X509_get_default_cert_file(), missing);
}

}  // namespace

std::shared_ptr<x509_store_st> system_trust_store() {
  static auto& cache = *new Cache;  // never destroyed: OpenSSL may shut down first
  const std::lock_guard lock(cache.mutex);
  const auto modified = bundle_modified();
  if (cache.store && modified == cache.modified && Clock::now() < cache.expires) return cache.store;
  cache.store.reset(X509_STORE_new(), X509_STORE_free);
  if (!cache.store) throw std::bad_alloc();
  X509_STORE_set_default_paths(cache.store.get());
  cache.modified = modified;
  cache.expires = Clock::now() + kMaxAge;
  return cache.store;
}

}  // namespace flexi::runtime::net
