// SPDX-License-Identifier: Apache-2.0
#include "apps/copy/copy_state.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "apps/copy/copy_folder.hpp"
#include "apps/copy/single_files.hpp"
#include "apps/flows/addresses/endpoint_names.hpp"
#include "connectors/file/file_names.hpp"
#include "connectors/file/whole_file.hpp"
#include "drivers/sqlite/connection.hpp"
#include "drivers/sqlite/free_pages.hpp"
#include "drivers/sqlite/wal_merge.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::apps {

using core::Result;

namespace {

/// Large pages take a quarter off the time of storing batches. With steps or a file as the source, a commit may add
/// little, but still rewrites a page of each table. The same holds for a server.
Result<void> create_database(const std::string& file, bool stores_input) {
  FLEXI_TRY(const auto connection,
            drivers::sqlite::Connection::open(file, drivers::sqlite::Connection::Mode::read_write_create));
  const std::string page_bytes = stores_input ? "32768" : "8192";  // no effect on an existing database
  return connection->execute("PRAGMA page_size = " + page_bytes + "; PRAGMA journal_mode = WAL");
}

/// Returns the space of delivered batches to the file system.
Result<void> shrink_database(const std::string& file) {
  FLEXI_TRY(auto connection, drivers::sqlite::Connection::open(file, drivers::sqlite::Connection::Mode::read_write));
  constexpr auto kMostlyFree = "SELECT 1 FROM pragma_freelist_count, pragma_page_count, pragma_page_size WHERE "
                               "freelist_count * page_size > 1e6 AND 2 * freelist_count > page_count";
  FLEXI_TRY(const bool worthwhile, connection->use(kMostlyFree).step());
  connection.reset();
  return worthwhile ? drivers::sqlite::compact_database(file) : core::ok();
}

/// Unlike compact_database(), it fails if any of the old bytes may remain.
Result<void> rewrite_database(const std::string& file) {
  using drivers::sqlite::Connection;
  FLEXI_TRY(const auto connection, Connection::open(file, Connection::Mode::read_write));
  FLEXI_TRY(connection->execute("VACUUM"));
  if (!drivers::sqlite::truncate_wal(*connection)) return core::unavailable("its WAL cannot be emptied");
  return core::ok();
}

Result<std::string> make_temporary_folder() {
  std::error_code ignored;
  auto path = (std::filesystem::temp_directory_path(ignored) / "flexiconnect-copy-XXXXXX").string();
  if (!::mkdtemp(path.data()))
    return core::unavailable(path + " cannot be created: " + std::strerror(errno) +
                             " (set TMPDIR to a writable folder)");
  return path;
}

/// A record beside an output may have been written by anyone, so the folder that it names must be our own and agree
/// with it.
bool is_usable(const std::string& folder, const CopyRecord& record) {
  struct stat status{};
  if (::stat((folder + "/flexiconnect.db").c_str(), &status) != 0 || status.st_uid != ::geteuid()) return false;
  const auto earlier = CopyRecord::load(folder);
  return earlier && record.is_same_copy(*earlier);
}

/// Also sets what `record` inherits from a record beside an output.
Result<std::string> choose_folder(const std::string& data_dir, const CopyAddresses& addresses, CopyRecord& record) {
  const auto outputs = addresses.source_path ? addresses.journalled_outputs() : std::vector<std::string>();
  const auto beside = outputs.empty() ? std::nullopt : record.find_beside(outputs.front());
  if (beside) {
    record.checkpoint = beside->checkpoint;
    record.restart = beside->restart;
    record.earlier_steps_digest = beside->steps_digest;
    record.earlier_format_digest = beside->format_digest;
  }
  if (beside && is_usable(beside->folder, record)) return beside->folder;
  if (auto own = find_copy_folder(data_dir, addresses.identifying_action(), record)) return *own;
  return claim_copy_folder(data_dir, addresses.identifying_action());
}

/// See tables/shared_owner.hpp. A command with other tables or masks is another owner.
std::string shared_instance(const CopyRecord& record, const CopyAddresses& addresses) {
  const auto from = drivers::Endpoint::parse(addresses.from()).value();
  auto command = canonical_address(addresses.from());
  for (const auto& part :
       {from.option("changes"), from.option("exclude"), record.destinations_digest, record.steps_digest})
    command += "\n" + part;
  return "once-" + std::to_string(runtime::murmur64(command));
}

Result<void> write_state_mark(const std::string& path, const std::string& content) {
  connectors::file::PartialFile file(path, runtime::FileRole::state);
  FLEXI_TRY(file.append(content));
  return file.publish(connectors::file::PartialFile::Existing::replace);
}

}  // namespace

Result<std::unique_ptr<CopyState>> CopyState::open(const std::string& data_dir, const CopyAddresses& addresses,
                                                   const CopyRequest& request) {
  auto record = CopyRecord::of(addresses);
  record.subset = request.subset;
  if (request.once) record.instance = shared_instance(record, addresses);
  const bool temporary = request.peek || (addresses.reads_stdin && addresses.writes_only_stdout());
  FLEXI_TRY(auto folder, temporary ? make_temporary_folder() : choose_folder(data_dir, addresses, record));
  auto directory = DataDirectory::open(folder);
  if (!directory && directory.error().kind == core::ErrorKind::conflict)
    return core::conflict("this copy is already running, with its state in " + folder);
  if (!directory) return directory.error();
  std::unique_ptr<CopyState> state(new CopyState(std::move(folder), std::move(directory).value()));
  state->record_ = std::move(record);
  state->temporary_ = temporary;
  if (addresses.source_path && !temporary) state->outputs_ = addresses.journalled_outputs();
  FLEXI_TRY(addresses.reads_pipe ? core::ok() : state->resume_after_replacement(request));
  FLEXI_TRY(state->prepare(request.restart || request.peek));  // a file must not take a preview for the copy
  const bool may_reread = addresses.source_path && !addresses.reads_pipe && !addresses.follows && !request.store_input;
  FLEXI_TRY(create_database(state->database_file(), request.steps.empty() && !may_reread));
  for (const auto& output : state->outputs_) state->record_.save_beside(output);
  return state;
}

Result<void> CopyState::prepare(bool restart) {
  std::error_code error;
  if (const auto earlier = CopyRecord::load(folder_)) {
    record_.restart = earlier->restart;
    record_.earlier_steps_digest = earlier->steps_digest;
    record_.earlier_format_digest = earlier->format_digest;
    if (!earlier->instance.empty()) record_.instance = earlier->instance;
  }
  if (restart) {
    for (const auto* suffix : {"-wal", "-shm", drivers::sqlite::kMergeSuffix, ""})
      if (std::filesystem::remove(database_file() + suffix, error); error)
        return core::unavailable(database_file() + " cannot be removed: " + error.message());
    const auto staged = SingleFiles::staging_folder(folder_);
    if (std::filesystem::remove_all(staged, error); error)
      return core::unavailable(staged + " cannot be removed: " + error.message());
    record_.restart = std::to_string(core::to_unix_micros(std::chrono::system_clock::now()));
    record_.checkpoint.clear();
  }
  FLEXI_TRY(drivers::sqlite::empty_wal_on_full_disk(database_file()));  // first, so that the record fits
  const auto database = connectors::file::status_of(database_file());
  fresh_ = (!database || database->size == 0) && record_.checkpoint.empty();
  record_.folder = connectors::file::absolute_path(folder_);
  return record_.save(folder_);
}

Result<void> CopyState::resume_after_replacement(const CopyRequest& request) {
  namespace file = connectors::file;
  if (request.restart)
    for (const auto& mark : {replaced_mark(), replacing_mark()}) ::unlink(mark.c_str());
  was_replacing_ = file::status_of(replacing_mark()).has_value();
  if (was_replacing_ && !request.job.replace)
    return core::invalid_argument("this copy last ran with --replace, and has no position to resume at: add --replace "
                                  "again, or --restart to add all messages to what the destination has");
  const auto mark = file::open_to_read(replaced_mark());
  if (mark && record_.checkpoint.empty())
    record_.checkpoint = file::bytes_at(mark, 0, static_cast<std::size_t>(file::size_of(mark)));
  return core::ok();
}

Result<void> CopyState::begin_replacement() { return write_state_mark(replacing_mark(), ""); }

void CopyState::cancel_replacement() {
  if (was_replacing_) return;
  ::unlink(replacing_mark().c_str());
  if (fresh_) discard();
}

Result<void> CopyState::end_replacement(const std::string& checkpoint) {
  FLEXI_TRY(prepare(/*restart=*/true));
  FLEXI_TRY(create_database(database_file(), {}));
  FLEXI_TRY(write_state_mark(replaced_mark(), checkpoint));
  complete(checkpoint);
  if (!checkpoint.empty()) ::unlink(replacing_mark().c_str());
  return core::ok();
}

void CopyState::forget_earlier_runs() {
  record_.checkpoint.clear();
  record_.earlier_steps_digest = record_.steps_digest;
  record_.earlier_format_digest = record_.format_digest;
}

void CopyState::complete(std::string checkpoint) {
  record_.checkpoint = std::move(checkpoint);
  for (const auto& output : outputs_) record_.save_beside(output);
  if (!temporary_) (void)shrink_database(database_file());  // if it fails, the next run reuses the space
}

Result<void> CopyState::erase_delivered() const {
  const auto rewritten = temporary_ ? core::ok() : rewrite_database(database_file());
  if (rewritten) return core::ok();
  return core::unavailable("all rows are delivered, but " + database_file() +
                           " may still hold their original values (" + rewritten.error().message +
                           "): free some disk space, close programs that read this file, and run the command again");
}

void CopyState::truncate_wal() const {
  using drivers::sqlite::Connection;
  const auto connection = Connection::open(database_file(), Connection::Mode::read_write);
  if (!connection) return;
  const auto read = connection.value()->execute("PRAGMA schema_version");  // the first read opens the WAL
  if (read) (void)drivers::sqlite::truncate_wal(*connection.value());
}

CopyState::~CopyState() {
  std::error_code ignored;
  if (temporary_) std::filesystem::remove_all(folder_, ignored);
}

}  // namespace flexi::apps
