// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/password_hasher.hpp"

#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "runtime/text/hex.hpp"
#include "services/authentication/bcrypt.hpp"
#include "services/authentication/derived_hash.hpp"
#include "services/authentication/foreign_hashes.hpp"
#include "services/authentication/sha256.hpp"

namespace flexi::services::authentication {

class PasswordHasher::Memory {
 public:
  explicit Memory(std::int64_t kib) : kib_(kib), left_(kib) {}

  /// What one hash takes, while it runs.
  class Share {
   public:
    Share(Memory& memory, std::int64_t kib) : memory_(memory), kib_(kib) {
      std::unique_lock lock(memory_.mutex_);
      memory_.freed_.wait(lock, [this] { return memory_.left_ >= kib_; });
      memory_.left_ -= kib_;
    }
    ~Share() {
      {
        std::lock_guard lock(memory_.mutex_);
        memory_.left_ += kib_;
      }
      memory_.freed_.notify_all();
    }
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

   private:
    Memory& memory_;
    const std::int64_t kib_;
  };

  bool could_hold(std::int64_t kib) const { return kib <= kib_; }

 private:
  const std::int64_t kib_;
  std::mutex mutex_;
  std::condition_variable freed_;
  std::int64_t left_;
};

namespace {

/// Hashing uses every cycle it gets for a quarter of a second: other threads of the process go first.
void give_way_once() {
  thread_local bool done = false;
  if (done) return;
  done = true;
  constexpr int kNice = 5;  // at 10, other programs on a busy machine delay a login past its deadline
  (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(::syscall(SYS_gettid)), kNice);
}

bool equal_in_constant_time(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  unsigned char difference = 0;
  for (std::size_t i = 0; i < a.size(); ++i) difference |= static_cast<unsigned char>(a[i] ^ b[i]);
  return difference == 0;
}

/// A password that is overwritten when its job has gone, run or not.
struct Password {
  std::string text;
  explicit Password(std::string t) : text(std::move(t)) {}
  Password(Password&&) = default;
  ~Password() { ::explicit_bzero(text.data(), text.size()); }
};

runtime::BlockingPoolOptions pool_options(const PasswordHasherOptions& options) {
  std::int64_t threads = options.threads;
  if (threads == 0) {
    threads = std::max(2u, std::thread::hardware_concurrency()) - 1;
    if (options.uses_argon2()) threads = std::clamp<std::int64_t>(threads, 1, std::max<std::int64_t>(options.max_memory_kib / options.argon2_memory_kib, 1));
  }
  return {.name = "password checking", .threads = static_cast<unsigned>(threads), .queue_limit = static_cast<std::size_t>(options.queue_limit)};
}

}  // namespace

void PasswordHasherOptions::describe(runtime::OptionVisitor& visitor) {
  visitor.field("algorithm", algorithm, "How new passwords are hashed; hashes of both kinds are checked. argon2id needs a wider column in PostgreSQL (docs/guides/accounts.md)", {.never_empty = true, .one_of = "bcrypt, argon2id"});
  visitor.field("cost", cost, "Cost of bcrypt for new passwords; each step doubles the time of a login, and of every guess", {.least = kMinBcryptCost, .most = kMaxBcryptCost});
  visitor.field("argon2_memory_kib", argon2_memory_kib, "Memory of one Argon2id hash", {.least = kMinArgon2Kib, .most = kMaxArgon2Kib});
  visitor.field("argon2_iterations", argon2_iterations, "Passes of Argon2id over that memory", {.least = 1, .most = kMaxArgon2Iterations});
  visitor.field("argon2_lanes", argon2_lanes, "Lanes of Argon2id; they are computed one after the other", {.least = 1, .most = kMaxArgon2Lanes});
  visitor.field("max_memory_kib", max_memory_kib, "Total memory of concurrent password hashes", {.least = kMinArgon2Kib, .most = 1 << 30});
  visitor.field("threads", threads, "Concurrent password checks; 0: the number of cores minus one, and at least one", {.least = 0, .most = 64});
  visitor.field("queue_limit", queue_limit, "Logins that may wait to be checked; one more is refused with 429", {.least = 1, .most = 100'000});
}

runtime::Problems PasswordHasherOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  if (!problems.empty() || !uses_argon2()) return problems;
  if (!argon2_cost().is_bearable()) problems.push_back({"argon2_iterations", "times argon2_memory_kib is too much for one login: the product must be at most 8388608"});
  const auto wanted = std::max<std::int64_t>(threads, 1) * argon2_memory_kib;
  if (wanted > max_memory_kib)
    problems.push_back({"max_memory_kib", "must be at least threads times argon2_memory_kib (" + std::to_string(wanted) + "), or hashes would wait for memory"});
  return problems;
}

PasswordHasher::PasswordHasher(PasswordHasherOptions options, runtime::Metrics& metrics)
    : options_(std::move(options)), memory_(std::make_unique<Memory>(options_.max_memory_kib)),
      checks_(metrics.counter("flexi_password_checks_total", "Passwords that were compared with a hash, successfully or not")),
      pool_(pool_options(options_)) {}

PasswordHasher::~PasswordHasher() = default;

bool PasswordHasher::is_current(std::string_view hash) const {
  if (!options_.uses_argon2()) return is_bcrypt(hash) && hash[2] != 'x' && bcrypt_cost(hash) == options_.cost;
  const auto parsed = Argon2Hash::parse(hash);
  return parsed && parsed->kind == Argon2Kind::id && parsed->cost == options_.argon2_cost();
}

core::awaitable<core::Result<std::string>> PasswordHasher::hash(std::string password, core::CallContext context, std::string salt) {
  auto job = [this, password = Password(std::move(password)), salt = std::move(salt)]() -> core::Result<std::string> {
    give_way_once();
    if (!options_.uses_argon2()) return new_bcrypt(password.text, options_.cost, salt);
    const Memory::Share share(*memory_, options_.argon2_memory_kib);
    FLEXI_TRY(auto hash, new_argon2id(password.text, options_.argon2_cost(), salt));
    return hash.to_string();
  };
  return pool_.run(std::move(job), std::move(context));
}

core::awaitable<core::Result<bool>> PasswordHasher::verify(std::string password, std::string hash, core::CallContext context) {
  auto job = [this, password = Password(std::move(password)), stored = std::move(hash)]() -> core::Result<bool> {
    give_way_once();
    checks_.add();
    auto hash = known_hash(stored).value_or("");
    if (const auto derived = DerivedHash::parse(hash); derived && memory_->could_hold(derived->memory_kib())) {
      const Memory::Share share(*memory_, derived->memory_kib());
      FLEXI_TRY(const auto computed, derived->digest_of(password.text));
      return equal_in_constant_time(computed, derived->digest);
    }
    if (hash.starts_with(kBcryptOfSha256)) {
      hash.erase(0, kBcryptOfSha256.size());
      const Password digits(runtime::to_hex(sha256(password.text)));
      return equal_in_constant_time(bcrypt(digits.text, hash), hash);
    }
    auto argon2 = Argon2Hash::parse(hash);
    if (argon2 && !memory_->could_hold(argon2->cost.memory_kib)) argon2.reset();
    const bool is_argon2 = argon2.has_value(), usable = is_argon2 || is_bcrypt(hash);
    if (is_argon2 || (!usable && options_.uses_argon2())) {
      if (!is_argon2) argon2 = Argon2Hash::of_nobody(options_.argon2_cost());
      const Memory::Share share(*memory_, argon2->cost.memory_kib);
      FLEXI_TRY(auto computed, argon2id(password.text, argon2->salt, argon2->cost, argon2->digest.size(), argon2->kind));
      return equal_in_constant_time(computed, argon2->digest) && usable;
    }
    const auto dummy = nobodys_bcrypt(options_.cost);
    const auto computed = bcrypt(password.text, usable ? hash : dummy);
    // Where crypt(3) refuses a hash that looked well, it has done no work: do it now.
    if (computed.empty()) (void)bcrypt(password.text, dummy);
    return equal_in_constant_time(computed, hash) && usable;
  };
  return pool_.run(std::move(job), std::move(context));
}

}  // namespace flexi::services::authentication
