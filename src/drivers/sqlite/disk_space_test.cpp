// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <sqlite3.h>

#include <filesystem>
#include <fstream>

#include "drivers/sqlite/free_pages.hpp"
#include "drivers/sqlite/wal_merge.hpp"
#include "tests/support/folder_test.hpp"

namespace flexi::drivers::sqlite {
namespace {

class DiskSpaceTest : public tests::FolderTest {
 protected:
  std::unique_ptr<Connection> connect() const {
    return Connection::open(path_, Connection::Mode::read_write_create).value();
  }

  /// 200 rows of 10 KB with n = 1, all in the log.
  std::unique_ptr<Connection> create() const {
    auto connection = connect();
    EXPECT_TRUE(connection->execute(
        "PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = 0; CREATE TABLE t(n, v); WITH RECURSIVE s(i) AS "
        "(VALUES(1) UNION SELECT i + 1 FROM s WHERE i < 200) INSERT INTO t SELECT 1, printf('%.10000c', 'x') FROM s"));
    return connection;
  }

  static std::string content(Connection& connection) {
    auto row = connection.use(
        "SELECT (SELECT * FROM pragma_integrity_check) || ' ' || sum(n) FROM t WHERE v = printf('%.10000c', 'x')");
    return row.step() ? row.text(0) : "unreadable";
  }

  /// The log has several versions of most pages, and ends with frames that were never committed.
  void leave_wal() const {
    const auto connection = create();
    sqlite3_db_config(connection->handle(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
    ASSERT_TRUE(connection
                    ->execute("UPDATE t SET n = 2; UPDATE t SET n = 3 WHERE rowid <= 10; BEGIN; UPDATE t SET n = 9"));
    ASSERT_EQ(sqlite3_db_cacheflush(connection->handle()), SQLITE_OK);
  }

  const std::string path_ = folder_ + "/test.db";
};

TEST_F(DiskSpaceTest, OpeningFinishesAMergeWithOnlyTheCommittedFrames) {
  leave_wal();
  ASSERT_TRUE(begin_wal_merge(path_));
  EXPECT_FALSE(std::filesystem::exists(path_ + "-wal"));
  EXPECT_EQ(content(*connect()), "ok 410");
  EXPECT_FALSE(std::filesystem::exists(path_ + "-merge"));
}

TEST_F(DiskSpaceTest, AMergeKeepsItsStoredFormat) {
  create();
  const RawFile file(path_);
  std::string page(4096, '\0');
  ASSERT_TRUE(file.read(4096, page));
  const std::string garbage(4096, '!');
  ASSERT_TRUE(file.write(4096, garbage));
  const auto frame = [](char number, const std::string& bytes) {
    return std::string(3, '\0') + number + std::string(20, '\0') + bytes;
  };
  std::ofstream(path_ + "-merge") << std::string("\x37\x7f\x06\x82\0\x2d\xe2\x18\0\0\x10\0", 12)
                                  << std::string(20, '\0') << frame(2, garbage) << frame(2, page) << frame(0, garbage);
  EXPECT_EQ(content(*connect()), "ok 200");
}

TEST_F(DiskSpaceTest, FreePagesAreDeallocatedOnceNoReaderNeedsThem) {
  const auto writer = create(), reader = connect();
  const RawFile file(path_);
  ASSERT_TRUE(truncate_wal(*writer));
  const auto before = allocated_bytes(path_);
  ASSERT_TRUE(reader->execute("BEGIN; SELECT 1 FROM sqlite_master"));
  ASSERT_TRUE(writer->execute("DELETE FROM t WHERE rowid % 10 != 0"));
  EXPECT_FALSE(truncate_wal(*writer));
  EXPECT_FALSE(deallocate_free_pages(*writer, file));
  EXPECT_EQ(content(*reader), "ok 200");

  ASSERT_TRUE(reader->execute("COMMIT"));
  ASSERT_TRUE(truncate_wal(*writer));
  const auto deallocated = deallocate_free_pages(*writer, file);
  if (!deallocated && deallocated.error().kind == core::ErrorKind::unimplemented)
    GTEST_SKIP() << deallocated.error().message;
  EXPECT_LT(allocated_bytes(path_), before / 4);
  ASSERT_TRUE(writer->execute("INSERT INTO t SELECT * FROM t"));
  EXPECT_EQ(content(*connect()), "ok 40");
}

}  // namespace
}  // namespace flexi::drivers::sqlite
