// SPDX-License-Identifier: Apache-2.0
#include "formats/parquet/session.hpp"

#include <algorithm>
#include <utility>

namespace flexi::formats::parquet {

core::Result<Session> Session::open(int fd, const char* memory_limit) {
  FLEXI_TRY(duck::load());
  duck::Config* config = nullptr;
  if (duck::create_config(&config)) return core::unavailable("DuckDB can't be configured");
  const duck::Owned<duck::Config> owned_config(config);
  const std::pair<const char*, const char*> settings[] = {
      {"autoinstall_known_extensions", "false"},
      {"autoload_known_extensions", "false"},
      {"threads", "1"},
      {"async_threads", "0"},
      {"temp_directory", ""},
      {"enable_external_file_cache", "false"},
      {"memory_limit", memory_limit}};
  for (const auto& [name, value] : settings)
    if (duck::set_config(config, name, value))
      return core::unavailable(std::string("DuckDB refuses the setting ") + name);

  Session session;
  session.path_ = "/proc/self/fd/" + std::to_string(fd);
  duck::Database* database = nullptr;
  if (char* message = nullptr; duck::open_ext(nullptr, &database, config, &message))
    return core::unavailable("DuckDB can't start: " + session.failure(duck::Owned<char>(message).get()).message);
  session.database_.reset(database);
  duck::Connection* connection = nullptr;
  if (duck::connect(database, &connection)) return core::unavailable("DuckDB refuses a connection");
  session.connection_.reset(connection);
  return session;
}

core::Error Session::failure(const char* message) const {
  constexpr std::size_t kMaxMessageBytes = 300;
  std::string text = message ? message : "unknown error";
  text.resize(std::min({text.size(), text.find('\n'), kMaxMessageBytes}));
  for (const auto& quoted : {" '" + path_ + "'", " \"" + path_ + "\""})
    if (const auto at = text.find(quoted); at != text.npos) text.erase(at, quoted.size());
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');  // it may quote damaged bytes
  return core::invalid_argument(std::move(text));
}

void Session::reset_statement() {
  chunk_.reset();
  rows_.reset(new duck::Rows{});
  statement_.reset();
}

core::Result<void> Session::execute(const std::string& sql) {
  reset_statement();
  if (duck::query(connection(), sql.c_str(), rows_.get())) return failure(duck::result_error(rows_.get()));
  return core::ok();
}

core::Result<duck::Rows*> Session::stream(const std::string& sql) {
  reset_statement();
  duck::Statement* statement = nullptr;
  const bool failed = duck::prepare(connection(), sql.c_str(), &statement);
  statement_.reset(statement);
  if (failed) return failure(duck::prepare_error(statement));
  if (duck::execute_prepared_streaming(statement, rows_.get())) return failure(duck::result_error(rows_.get()));
  return rows_.get();
}

core::Result<duck::Chunk*> Session::fetch() {
  chunk_.reset();
  chunk_.reset(duck::fetch_chunk(*rows_));
  if (const char* message = chunk_ ? nullptr : duck::result_error(rows_.get())) return failure(message);
  return chunk_.get();
}

}  // namespace flexi::formats::parquet
