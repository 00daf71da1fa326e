// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <type_traits>
#include <utility>

namespace flexi::runtime {

template <class Signature>
class UniqueFunction;

/// A std::function that may hold what can't be copied, and costs the compiler little for each type that it holds.
template <class R, class... Args>
class UniqueFunction<R(Args...)> {
 public:
  template <class F>
    requires(!std::is_same_v<std::remove_cvref_t<F>, UniqueFunction>)
  UniqueFunction(F f) : held_(new Holder<F>(std::move(f))) {}

  R operator()(Args... args) { return held_->call(std::forward<Args>(args)...); }

 private:
  struct Held {
    virtual ~Held() = default;
    virtual R call(Args... args) = 0;
  };
  template <class F>
  struct Holder final : Held {
    explicit Holder(F&& held) : f(std::move(held)) {}
    R call(Args... args) override { return f(std::forward<Args>(args)...); }
    F f;
  };
  std::unique_ptr<Held> held_;
};

}  // namespace flexi::runtime
