// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/foreign_hashes.hpp"

#include <gtest/gtest.h>

#include "runtime/async/shards.hpp"
#include "services/authentication/password_hasher.hpp"

namespace flexi::services::authentication {
namespace {

/// All of "correct horse", made by Python's hashlib, libxcrypt and libargon2.
constexpr const char* kHashes[] = {
    // Django
    "pbkdf2_sha256$1000$pepper$gQV4o8bSAk9lLV90oJ74VRcTZ9w9mWIZJC4kEwODp3Y=",
    "pbkdf2_sha1$1000$pepper$NTrLXGiSdGbQKLWDkr8VOP1RKHs=",
    "scrypt$16384$pepper$8$5$jm/6dLnlnX1D7DogoYnmto7D81LTF4cGWVlKnj0ZzUi+9ZZYjCIe1XWxgEXENt8ATfMTYp7Q3nBwSJHIGzjNeA==",
    "argon2$argon2id$v=19$m=1024,t=2,p=1$cGVwcGVyc2FsdA$6lzktyjORdlVXLF3L68jdlNVPEkB32E4r0DE3jP7084",
    "bcrypt$$2b$04$abcdefghijklmnopqrstuujydOTSfIH/d5oUHpsygqV5X9xJLQc6e",
    "bcrypt_sha256$$2b$04$abcdefghijklmnopqrstuuIvyWZlBcE3WoQXKqRnwrLYJ6nenE0Bq",
    // Ruby's scrypt, whose salt loses the zero bytes that it begins with
    "400$8$1$0011223344556677$9658f44143404ed283d23a14b5f36882fa13bc6d1cd4b45536afd6965fa5aa57",
    // PHP, Rails and others
    "$argon2i$v=19$m=1024,t=2,p=1$cGVwcGVyc2FsdA$j3lh5NCADQ/3a4Y8pmtBR8htroWEPxVKWWi0VyNlE/s",
    "$argon2d$v=19$m=1024,t=2,p=1$cGVwcGVyc2FsdA$pYK983uuflpFeXwOLxmclwONKKRau0RPFpieQ7P5ACo",
    "$argon2id$v=19$m=1024,t=2,p=1$cGVwcGVyc2FsdA$6lzktyjORdlVXLF3L68jdlNVPEkB32E4r0DE3jP7084",
    "$2a$04$abcdefghijklmnopqrstuujydOTSfIH/d5oUHpsygqV5X9xJLQc6e",
    "$2x$04$abcdefghijklmnopqrstuujydOTSfIH/d5oUHpsygqV5X9xJLQc6e",
    "$2y$04$abcdefghijklmnopqrstuujydOTSfIH/d5oUHpsygqV5X9xJLQc6e",
    "{bcrypt}$2b$04$abcdefghijklmnopqrstuujydOTSfIH/d5oUHpsygqV5X9xJLQc6e",
    // Keycloak: texts in its exports, objects in other tools
    R"({"type":"password","secretData":"{\"value\":\"efzy9aO0OzdlNEBEvCvs6I1UcsKsrbOA7M5SbbZLnNz8A2DAvFiGPA5pg0dAvM84kfvBtvnCElINF+yiQOMA9g==\",\"salt\":\"a2V5Y2xvYWtzYWx0\"}","credentialData":"{\"hashIterations\":1000,\"algorithm\":\"pbkdf2-sha256\"}"})",
    R"({"secretData":{"value":"5P6B3VRzUSw+gHPC5U22KCsuIC6UtZlBhGZDkPA5ofyMIYrx1b6bE/wc+ems6Rd94S/lb9VycJyU/ZqlX7zbRQ==","salt":"a2V5Y2xvYWtzYWx0"},"credentialData":{"hashIterations":1000,"algorithm":"pbkdf2-sha512"}})",
    R"({"secretData":{"value":"6lzktyjORdlVXLF3L68jdlNVPEkB32E4r0DE3jP7084=","salt":"cGVwcGVyc2FsdA=="},"credentialData":{"hashIterations":2,"algorithm":"argon2","additionalParameters":{"hashLength":["32"],"memory":["1024"],"type":["id"],"version":["1.3"],"parallelism":["1"]}}})",
};

bool verify(PasswordHasher& hasher, const std::string& password, const std::string& hash) {
  static runtime::Shards shards(1);  // outlives the hasher, whose thread wakes it
  bool right = false;
  shards.run([](PasswordHasher& own, std::string p, std::string h, bool& out) -> core::awaitable<void> {
    out = (co_await own.verify(std::move(p), std::move(h), core::CallContext{})).value();
  }(hasher, password, hash, right));
  return right;
}

TEST(ForeignHashes, ArePutIntoOurSpellingAndVerifiedInBoth) {
  runtime::Metrics metrics;
  PasswordHasher hasher({.cost = 4}, metrics);
  for (const std::string hash : kHashes) {
    const auto own = known_hash(hash);
    ASSERT_TRUE(own) << hash;
    EXPECT_EQ(known_hash(*own), own) << "it is a fixed point";
    for (auto& spelled : {hash, *own}) {
      EXPECT_TRUE(verify(hasher, "correct horse", spelled)) << spelled;
      EXPECT_FALSE(verify(hasher, "wrong horse", spelled)) << spelled;
    }
  }
}

TEST(ForeignHashes, TheNextLoginMakesOneOfOurs) {
  runtime::Metrics metrics;
  const PasswordHasher hasher({.cost = 4}, metrics);
  for (const std::string hash : kHashes)
    EXPECT_EQ(hasher.is_current(*known_hash(hash)),
              hash.contains("$2") && !hash.contains("$2x") && !hash.starts_with(kBcryptOfSha256))
        << hash;
}

TEST(ForeignHashes, OthersAreNone) {
  for (const char* hash :
       {"", "!", "$6$rounds=5000$salt$x", "md5$salt$5f4dcc3b5aa765d61d8327deb882cf99",
        "5f4dcc3b5aa765d61d8327deb882cf99", "{}", "{\"secretData\":1}", "{x", "pbkdf2_sha256$x$salt$AAAA",
        "pbkdf2_sha256$1000$salt$AAAA", "pbkdf2_sha256$99999999$salt$gQV4o8bSAk9lLV90oJ74VRcTZ9w9mWIZJC4kEwODp3Y=",
        "scrypt$16383$pepper$8$5$jm/"
        "6dLnlnX1D7DogoYnmto7D81LTF4cGWVlKnj0ZzUi+9ZZYjCIe1XWxgEXENt8ATfMTYp7Q3nBwSJHIGzjNeA==",
        "scrypt$1073741824$pepper$8$5$jm/"
        "6dLnlnX1D7DogoYnmto7D81LTF4cGWVlKnj0ZzUi+9ZZYjCIe1XWxgEXENt8ATfMTYp7Q3nBwSJHIGzjNeA==",
        "$$$$$", "$2b$99$abcdefghijklmnopqrstuujydOTSfIH/d5oUHpsygqV5X9xJLQc6e"})
    EXPECT_FALSE(known_hash(hash)) << hash;
}

}  // namespace
}  // namespace flexi::services::authentication
