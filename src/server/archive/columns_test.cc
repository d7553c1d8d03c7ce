#include "server/archive/columns.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "embedded/archive_migrations.h"
#include "store/state/tables/history_columns.h"

namespace cc::archive {
namespace {

using testing::ElementsAre;

struct Note {
  std::string name;
  Timestamp time{};
  std::optional<std::uint64_t> revision;
};
constexpr auto kNotes =
    state::make_table<Note>("note", state::column("name", &Note::name), state::column("time", &Note::time),
                            state::column("revision", &Note::revision));

TEST(BulkInsert, PassesAnArrayForEachColumn) {
  const std::vector<Note> notes{{.name = R"(a "b" \ {c})", .time = Timestamp(std::chrono::seconds(2)), .revision = 7},
                                {.name = "NULL", .revision = std::nullopt}};
  BulkStatementBuilder insert("note");
  insert.add_columns(kNotes, notes).add_column("bytes", notes, [](const Note&) {
    return Bytea{std::string_view("\0\xff", 2)};
  });
  EXPECT_EQ(insert.insert_statement(),
            "INSERT INTO note (name, time, revision, bytes) "
            "SELECT t.name, 'epoch'::timestamptz + t.time * interval '1 millisecond', t.revision, t.bytes "
            "FROM unnest($1::text[], $2::bigint[], $3::bigint[], $4::bytea[]) AS t (name, time, revision, bytes)");
  EXPECT_THAT(insert.params(), ElementsAre(R"({"a \"b\" \\ {c}","NULL"})", R"({"2000","0"})", R"({"7",NULL})",
                                           R"({"\\x00ff","\\x00ff"})"));
}

TEST(BulkInsert, EscapesTextThatPostgresqlWouldRefuse) {
  const std::vector<Note> notes{{.name = std::string("a\0\xff", 3), .revision = 1}};
  BulkStatementBuilder insert("note");
  const std::string names = insert.add_columns(kNotes, notes).params().front();
  EXPECT_FALSE(names.contains('\0'));
  EXPECT_EQ(find_invalid_utf8(names), std::string_view::npos);
}

TEST(ArchiveSchema, HasAllColumnsOfReleasesAndAuditRecords) {
  std::string schema;
  for (const auto& [name, sql] : embedded::archive_migrations)
    schema += sql;
  const auto expect_columns = [&](const auto& table) {
    const std::size_t begin = schema.find(fmt::format("CREATE TABLE {} (", table.name));
    const std::string created = schema.substr(begin, schema.find("\n)", begin) - begin);
    table.for_each_column([&](const auto& column) {
      EXPECT_TRUE(created.contains(fmt::format("\n  {} ", column.name)) ||
                  schema.contains(fmt::format("ALTER TABLE {} ADD COLUMN {} ", table.name, column.name)) ||
                  schema.contains(fmt::format(" TO {};", column.name)))
          << table.name << " lacks " << column.name;
    });
  };
  expect_columns(state::kReleaseTable);
  expect_columns(state::kAuditTable);
}

}  // namespace
}  // namespace cc::archive
