#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <random>

#include "base/test_errors.h"
#include "store/state/sqlite/database.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::AnyOf;
using testing::HasSubstr;
using testing::SizeIs;

class Corrupt : public StateTest {
 protected:
  void write_at(std::size_t offset, const std::string& bytes) {
    std::fstream stream(file, std::ios::in | std::ios::out | std::ios::binary);
    stream.seekp(static_cast<std::streamoff>(offset));
    stream.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  }
  Error refusal() {
    auto opened = State::open(file);
    EXPECT_FALSE(opened);
    return opened ? Error{} : opened.error();
  }
  void execute(const char* sql) { Database(file, Database::OpenMode::write).execute_script(sql); }
};

TEST_F(Corrupt, RejectsAFileThatIsNotADatabaseWithAnExplanation) {
  state.reset();
  write_at(0, "this is no database at all");
  const Error error = refusal();
  EXPECT_EQ(error.code, Code::corruption);
  EXPECT_THAT(error.message, HasSubstr(file.string()));
  EXPECT_THAT(error.message, HasSubstr("move it"));
}

TEST_F(Corrupt, RejectsAFileWithCorruptPages) {
  for (int i = 0; i < 100; ++i)
    apply(commands.publish("prod/shop/default/" + std::to_string(i), std::string(300, 'x'), "text"));
  commit();
  state.reset();
  std::mt19937 dice(7);
  for (std::size_t page = 1; page < std::filesystem::file_size(file) / 4096; ++page) {
    std::string noise(200, '\0');
    for (char& byte : noise)
      byte = static_cast<char>(dice());
    write_at(page * 4096, noise);
  }
  EXPECT_EQ(refusal().code, Code::corruption);
}

TEST_F(Corrupt, RejectsATruncatedFile) {
  for (int i = 0; i < 100; ++i)
    apply(commands.publish("prod/shop/default/" + std::to_string(i), std::string(300, 'x'), "text"));
  commit();
  state.reset();
  std::filesystem::resize_file(file, std::filesystem::file_size(file) / 2);
  EXPECT_EQ(refusal().code, Code::corruption);
}

TEST_F(Corrupt, DoesNotServeAlteredContentInAnIntactPage) {
  const std::string content = "pool: " + std::string(500, '7') + "\n";
  run_ok(commands.publish(kTestConfigAddress, content));
  state.reset();
  execute("UPDATE release SET content = CAST(replace(CAST(content AS TEXT), ': 7', ': 8') AS BLOB)");
  reopen();
  EXPECT_TRUE(find_release(kTestConfigAddress)->load_error);
  EXPECT_TRUE(find_release(kTestConfigAddress)->content.empty());
  EXPECT_EQ(queries.get_release(make_address(kTestConfigAddress), 1).error().code, Code::corruption);
}

TEST_F(Corrupt, RejectsTheStateOfANewerVersionWithAnExplanation) {
  state.reset();
  execute("PRAGMA user_version = 1001");
  const Error error = refusal();
  EXPECT_EQ(error.code, Code::corruption);
  EXPECT_THAT(error, HasReason("state_schema_too_new"));
}

TEST_F(Corrupt, RejectsTheStateOfANewerVersionWithTheSameSchema) {
  state.reset();
  execute("UPDATE position SET version = 1001");
  const Error error = refusal();
  EXPECT_EQ(error.code, Code::corruption);
  EXPECT_THAT(error, HasReason("state_commands_too_new"));
}

TEST_F(Corrupt, RejectsTheDatabaseOfAnotherProgram) {
  state.reset();
  std::filesystem::remove(file);
  execute("CREATE TABLE phone_book (name, number)");
  EXPECT_EQ(refusal().code, Code::corruption);
}

TEST(UnavailableState, ReportsAMissingDirectory) {
  const TempDirectory directory;
  const auto opened = State::open(directory.path() / "none" / "state.db");
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code, Code::unavailable);
  EXPECT_THAT(opened.error().message, HasSubstr("none/state.db"));
}

TEST(UnavailableState, ReportsAMissingFileInQueries) {
  const TempDirectory directory;
  EXPECT_EQ(Queries(directory.path() / "state.db").count_rows().error().code, Code::unavailable);
}

// Runs as the user `nobody`, because permissions do not limit root.
class ReadOnlyDirectory : public StateTest {
 protected:
  static constexpr uid_t kNobody = 65534;
  void become_nobody() {
    if (::geteuid() != 0) return;
    ASSERT_EQ(::seteuid(kNobody), 0);
  }
  ~ReadOnlyDirectory() override {
    if (::getuid() == 0) static_cast<void>(::seteuid(0));
    std::filesystem::permissions(directory.path(), std::filesystem::perms::owner_all);
  }
};

TEST_F(ReadOnlyDirectory, ReportsAReadOnlyDirectory) {
  state.reset();
  std::filesystem::permissions(file, static_cast<std::filesystem::perms>(0444));
  std::filesystem::permissions(directory.path(), static_cast<std::filesystem::perms>(0555));
  become_nobody();
  const auto opened = State::open(file);
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code, Code::unavailable);
  EXPECT_THAT(opened.error(), HasReason("state_not_writable"));
}

// Simulates a full disk for this process: no file may grow beyond `bytes`.
class ScopedFileSizeLimit {
 public:
  explicit ScopedFileSizeLimit(std::uint64_t bytes) : handler_(std::signal(SIGXFSZ, SIG_IGN)) {
    ::getrlimit(RLIMIT_FSIZE, &before_);
    rlimit limit = before_;
    limit.rlim_cur = bytes;
    ::setrlimit(RLIMIT_FSIZE, &limit);
  }
  ~ScopedFileSizeLimit() {
    ::setrlimit(RLIMIT_FSIZE, &before_);
    std::signal(SIGXFSZ, handler_);
  }
  ScopedFileSizeLimit(const ScopedFileSizeLimit&) = delete;
  ScopedFileSizeLimit& operator=(const ScopedFileSizeLimit&) = delete;

 private:
  rlimit before_{};
  void (*handler_)(int);
};

class DiskFull : public StateTest {};

TEST_F(DiskFull, StopsApplyingButNotReadingAndRecoversWithFreeSpace) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const std::string sum = checksum();
  const std::string large(1 << 20, 'x');
  {
    const ScopedFileSizeLimit size_limit(std::filesystem::file_size(file.string() + "-wal") + 4096);
    std::optional<Error> error;
    for (int i = 0; i < 40 && !error; ++i) {  // more than the page cache can hold
      const auto command = commands.publish_uncompressed("prod/shop/default/large-" + std::to_string(i), large);
      if (auto response = state->apply(index_ + 1 + static_cast<LogIndex>(i), command.SerializeAsString()); !response)
        error = response.error();
    }
    if (!error) {
      auto changes = state->commit();
      ASSERT_FALSE(changes);
      error = changes.error();
    }
    EXPECT_EQ(error->code, Code::unavailable) << error->message;
    EXPECT_THAT(error->message, HasSubstr("full"));
    state->roll_back();
    EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 1\n");
    EXPECT_EQ(checksum(), sum);
    EXPECT_EQ(queries.list_configs({}, {}, {}).value().items.size(), 1u);
    EXPECT_EQ(state->applied_position().applied_index, 2);

    ASSERT_TRUE(state->apply(index_ + 1, commands.publish_uncompressed(kTestConfigAddress, large).SerializeAsString()));
    EXPECT_EQ(state->commit().error().code, Code::unavailable);
    state->roll_back();
    EXPECT_EQ(checksum(), sum);
  }
  EXPECT_EQ(run_ok(commands.publish(kTestConfigAddress, "a: 2\n")).published(0).release_number(), 2);
  reopen();
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 2\n");
}

TEST_F(DiskFull, KeepsTheOldStateIfARestoreRunsOutOfSpace) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const std::string sum = checksum();
  const TempDirectory elsewhere;
  ASSERT_TRUE(state->begin_snapshot().value()->write_to(elsewhere.path() / "snapshot"));
  {
    const ScopedFileSizeLimit size_limit(4096);
    const auto restored = state->restore(elsewhere.path() / "snapshot");
    ASSERT_FALSE(restored);
  }
  EXPECT_EQ(checksum(), sum);
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
}

}  // namespace
}  // namespace cc::state
