#include "store/state/sqlite/maintenance.h"

#include <thread>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "store/state/sqlite/database.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class MaintenanceTest : public StateTest {
 protected:
  // Simulates years of use: the rows are deleted, the pages stay.
  void grow_and_shrink() {
    Database database(file, Database::Access::write);
    database.execute("CREATE TABLE filler (bytes BLOB)");
    for (int i = 0; i < 32; ++i)
      database.execute("INSERT INTO filler VALUES (zeroblob(1048576))");
    database.execute("DROP TABLE filler");
  }
};

TEST_F(MaintenanceTest, FreesUnusedPages) {
  grow_and_shrink();
  const FileSpace before = file_space(file).value();
  EXPECT_TRUE(before.has_much_unused());
  const std::string checksum = this->checksum();

  const FileSpace after = maintain_file(file, {}).value();
  EXPECT_FALSE(after.has_much_unused());
  EXPECT_LT(after.bytes, before.bytes / 4);
  EXPECT_EQ(this->checksum(), checksum);
}

TEST_F(MaintenanceTest, AllowsChangesMeanwhile) {
  grow_and_shrink();
  std::jthread keeping([&](const std::stop_token& stop) { EXPECT_TRUE(maintain_file(file, stop)); });
  for (int i = 0; i < 200; ++i)
    done(commands.publish(fmt::format("dev/shop/default/{}.txt", i), "content", "text"));
  keeping.join();
  EXPECT_FALSE(file_space(file).value().has_much_unused());
  const std::string checksum = this->checksum();
  reopen();
  EXPECT_EQ(this->checksum(), checksum);
}

TEST_F(MaintenanceTest, SkipsAFileWithFewUnusedPages) {
  const FileSpace before = file_space(file).value();
  EXPECT_FALSE(before.has_much_unused());
  EXPECT_LT(maintain_file(file, {}).value().bytes - before.bytes, 65536u) << "only statistics are added";
}

}  // namespace
}  // namespace cc::state
