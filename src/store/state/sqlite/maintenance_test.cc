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
    Database database(file, Database::OpenMode::write);
    database.execute_script("CREATE TABLE filler (bytes BLOB)");
    for (int i = 0; i < 32; ++i)
      database.execute_script("INSERT INTO filler VALUES (zeroblob(1048576))");
    database.execute_script("DROP TABLE filler");
  }
};

TEST_F(MaintenanceTest, FreesUnusedPages) {
  grow_and_shrink();
  const FileUsage before = read_file_usage(file).value();
  EXPECT_TRUE(before.should_vacuum());
  const std::string checksum = this->checksum();

  const FileUsage after = analyze_and_vacuum(file, {}).value();
  EXPECT_FALSE(after.should_vacuum());
  EXPECT_LT(after.total_bytes, before.total_bytes / 4);
  EXPECT_EQ(this->checksum(), checksum);
}

TEST_F(MaintenanceTest, AllowsChangesMeanwhile) {
  grow_and_shrink();
  std::jthread keeping([&](const std::stop_token& stop) { EXPECT_TRUE(analyze_and_vacuum(file, stop)); });
  for (int i = 0; i < 200; ++i)
    run_ok(commands.publish(fmt::format("dev/shop/default/{}.txt", i), "content", "text"));
  keeping.join();
  EXPECT_FALSE(read_file_usage(file).value().should_vacuum());
  const std::string checksum = this->checksum();
  reopen();
  EXPECT_EQ(this->checksum(), checksum);
}

TEST_F(MaintenanceTest, SkipsAFileWithFewUnusedPages) {
  const FileUsage before = read_file_usage(file).value();
  EXPECT_FALSE(before.should_vacuum());
  EXPECT_LT(analyze_and_vacuum(file, {}).value().total_bytes - before.total_bytes, 65536u)
      << "only statistics are added";
}

}  // namespace
}  // namespace cc::state
