// SPDX-License-Identifier: Apache-2.0
#pragma once

// Nothing calls these functions. They put the instances of templates that most units need into the quick build's
// precompiled header, which is compiled once. That saves a tenth of the build's time.

#include <boost/asio/awaitable.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/reply.hpp"
#include "core/result.hpp"

namespace flexi::core::instances {

template <class... Values>
void use(const Values&... /*values*/) {}

template <class T>
T same(const T& value) {
  return value;
}

template <class T>
void copy_and_move(T& value) {
  const T copy(value);
  value = copy;
  value = same(copy);
}

template <class T>
void use_vector(const T& value) {
  std::vector<T> list{value};
  const std::vector<T> other(list.begin(), list.end());
  copy_and_move(list);
  list.reserve(1);
  list.resize(1);
  list.push_back(value);
  list.push_back(same(value));
  list.emplace_back();
  list.insert(list.end(), other.begin(), other.end());
  list.insert(list.end(), value);
  list.erase(list.begin());
  list.erase(list.begin(), list.end());
  list.pop_back();
  list.clear();
  use(std::vector<T>(), std::vector<T>(1), list.empty(), list[0], list.at(0), list.front(), list.back());
  for (const auto& each : list) use(each);
  for (const auto& each : other) use(each);
  for (const auto& each : std::span(other)) use(each);
}

template <class T>
void use_optional(const T& value) {
  std::optional<T> maybe(value);
  copy_and_move(maybe);
  maybe = value;
  maybe = same(value);
  maybe.reset();
  use(std::optional<T>(), std::optional<T>(std::nullopt), std::optional<T>(same(value)));
  use(*maybe, *std::as_const(maybe), maybe.value_or(value));
}

template <class T>
Result<T> use_result(Result<T> result, T value, Error error) {
  use(result.value(), result.error(), std::as_const(result).value(), std::as_const(result).error());
  use(Result<T>(error), Result<T>(std::as_const(error)), Result<T>(same(error)));
  result = std::move(value);
  FLEXI_TRY(auto unwrapped, std::move(result));
  return unwrapped;
}

template <class T>
Result<void> use_type() {
  use_vector(T());
  use_optional(T());
  FLEXI_TRY(use_result<T>(T(), {}, {}));
  return ok();
}

inline Result<void> use_types(Result<void> done) {
  use(use_type<std::string>(), use_type<std::string_view>(), use_type<std::int64_t>(), use_type<std::uint64_t>());
  use(use_type<std::vector<std::string>>(), use_type<std::optional<std::string>>());
  use(use_result<bool>(false, {}, {}), use_result<Reply>(Reply(), {}, {}));
  use_vector('a');
  use_vector(std::pair<std::string, std::string>());
  use_optional(done.error());
  copy_and_move(done);
  FLEXI_TRY(done);
  return done.error();
}

inline void use_trees(const std::string& text, std::set<std::string> set, std::map<std::string, std::string> map) {
  copy_and_move(set);
  copy_and_move(map);
  use(set.insert(text), set.insert(same(text)), set.contains(text), set.erase(text));
  use(map[text], map[same(text)], map.find(text), map.contains(text), map.erase(text));
}

inline void use_strings(std::string text, std::string_view view) {
  use(text + text + "a" + 'a' + (text + "a") + text, "a" + text, "a" + same(text), text + same(text));
  use(std::string(view), std::string(1, 'a'), std::to_string(1), std::to_string(1L), std::to_string(1UL));
  use(text += view, text += text, text += "a", text += 'a', text.append(view));
  use(text.insert(0, text), text.erase(0, 1), text.replace(0, 1, text), text.substr(1), view.substr(1));
  use(text == same(text), text == view, text == "a", view == "a", text < same(text));
  use(text.find('a'), text.find("a"), view.find("a"), view.find_first_of("a"), view.find_first_not_of("a"));
  use(text.starts_with("a"), text.ends_with("a"), view.starts_with("a"), view.ends_with("a"));
  text = view;
  text.resize(1);
  text.reserve(1);
}

template <class T>
boost::asio::awaitable<T> use_coroutine(boost::asio::awaitable<T> other) {
  co_return co_await std::move(other);
}

inline boost::asio::awaitable<void> use_coroutines() {
  namespace asio = boost::asio;
  asio::steady_timer timer(co_await asio::this_coro::executor);
  timer.expires_after(std::chrono::milliseconds(1));
  timer.expires_at(std::chrono::steady_clock::now() + std::chrono::seconds(1));
  boost::system::error_code error;
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, error));
  co_await timer.async_wait(asio::use_awaitable);
  timer.cancel();
  co_await use_coroutine<void>({});
  use(co_await use_coroutine<Result<void>>({}), co_await use_coroutine<Result<Reply>>({}));
  use(co_await use_coroutine<Result<std::string>>({}), co_await use_coroutine<Result<bool>>({}));
}

}  // namespace flexi::core::instances
