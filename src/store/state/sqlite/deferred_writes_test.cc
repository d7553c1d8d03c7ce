#include "store/state/sqlite/deferred_writes.h"

#include <gtest/gtest.h>
#include <sqlite3.h>

#include "store/state/sqlite/database.h"

namespace cc::state {
namespace {

class DeferredWritesTest : public testing::Test {
 protected:
  DeferredWritesTest() {
    writer.execute_script(
        "CREATE TABLE event (id INTEGER PRIMARY KEY, name TEXT NOT NULL, content BLOB NOT NULL, parent INTEGER) STRICT;"
        "CREATE TABLE counter (key TEXT PRIMARY KEY, value INTEGER NOT NULL) STRICT;"
        "INSERT INTO counter VALUES ('a', 0), ('b', 0);"
        "BEGIN IMMEDIATE");
    written_before = sqlite3_total_changes(writer.handle());
  }

  static void add_event(Database& database, int id, const std::string& text = "text") {
    database.defer_insert("event",
                          {id, text, Blob{text}, id % 2 == 0 ? std::optional<std::int64_t>(-id) : std::nullopt});
  }
  static void set_counter(Database& database, const std::string& key, std::uint64_t value) {
    database.defer_update("counter", "UPDATE counter SET value = ? WHERE key = ?", key, {value});
  }
  int written() const { return sqlite3_total_changes(writer.handle()) - written_before; }

  TempDirectory directory;
  Path file = directory.path() / "state.db";
  Database writer{file, Database::OpenMode::write};
  int written_before = 0;
};

TEST_F(DeferredWritesTest, AreCommittedWithAllTheirValues) {
  constexpr int kRows = 21;  // some in statements for many rows, some alone
  const auto make_text = [](int id) { return std::string(static_cast<std::size_t>(id), id == 3 ? '\0' : 'x'); };
  for (int id = 0; id < kRows; ++id)
    add_event(writer, id, make_text(id));
  EXPECT_EQ(written(), 0);
  writer.execute_script("COMMIT");

  Database reader(file, Database::OpenMode::read);
  RowCursor rows = reader.query("SELECT id, name, content, parent FROM event ORDER BY id");
  for (int id = 0; id < kRows; ++id) {
    ASSERT_TRUE(rows.next());
    EXPECT_EQ(rows.get_int(0), id);
    EXPECT_EQ(rows.get_string_view(1), make_text(id));
    EXPECT_EQ(rows.get_string_view(2), make_text(id));
    EXPECT_TRUE(id % 2 == 0 ? !rows.is_null(3) && rows.get_int(3) == -id : rows.is_null(3)) << id;
  }
  EXPECT_FALSE(rows.next());
}

TEST_F(DeferredWritesTest, AreWrittenBeforeAStatementAboutTheirTableOnly) {
  add_event(writer, 1);
  set_counter(writer, "a", 7);
  EXPECT_EQ(writer.query_uint("SELECT sum(value) FROM counter"), 7u);
  EXPECT_EQ(written(), 1);
  EXPECT_EQ(writer.execute("DELETE FROM event"), 1);
}

TEST_F(DeferredWritesTest, UpdateEachRowOnceWithItsLastValue) {
  for (std::uint64_t value = 1; value <= 100; ++value)
    set_counter(writer, "a", value);
  set_counter(writer, "b", 5);
  EXPECT_EQ(writer.query_uint("SELECT sum(value) FROM counter"), 105u);
  EXPECT_EQ(written(), 2);
}

TEST_F(DeferredWritesTest, TakeLittleMemory) {
  add_event(writer, 0, std::string(1u << 20, 'x'));
  EXPECT_EQ(written(), 1);
  for (int id = 1; id < 10'000; ++id)
    add_event(writer, id);
  EXPECT_GT(written(), 9'000);
}

TEST_F(DeferredWritesTest, AreUndoneByARollback) {
  add_event(writer, 1);
  set_counter(writer, "a", 7);
  writer.roll_back();
  EXPECT_EQ(writer.query_uint("SELECT count(*) FROM event"), 0u);
  EXPECT_EQ(writer.query_uint("SELECT sum(value) FROM counter"), 0u);
}

TEST_F(DeferredWritesTest, FailTheCommitIfOneOfThemFails) {
  for (const int id : {1, 2, 3, 4, 5, 6, 7, 1})
    add_event(writer, id);
  EXPECT_THROW(writer.execute_script("COMMIT"), SQLite::Exception);
  writer.roll_back();
  add_event(writer, 9);
  EXPECT_EQ(writer.query_uint("SELECT sum(id) FROM event"), 9u);
}

// A dry run depends on this.
TEST_F(DeferredWritesTest, FailAtOnceOnAReadOnlyConnection) {
  Database reader(file, Database::OpenMode::read);
  reader.execute_script("BEGIN");
  EXPECT_THROW(add_event(reader, 1), SQLite::Exception);
  EXPECT_THROW(set_counter(reader, "a", 7), SQLite::Exception);
  EXPECT_EQ(reader.query_uint("SELECT count(*) FROM event"), 0u) << "the connection can be used again";
}

}  // namespace
}  // namespace cc::state
