// Tests how the log opens corrupt and incomplete files.
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>

#include "base/test_errors.h"
#include "store/consensus/log_fixture.h"
#include "store/consensus/storage/metadata_files.h"

namespace cc::consensus {
namespace {

using testing::HasSubstr;

class RecoveryTest : public LogFixture {
 protected:
  void make_log(int commands, const Path& machine_file = {}) {
    FakeStateMachine state_machine(machine_file);
    auto log = open_log(options(), state_machine);
    ASSERT_TRUE(log);
    propose_many(*log, 0, commands);
  }
  Options options_for(const Path& directory) const {
    Options changed = options();
    changed.directory = directory;
    return changed;
  }
  static void flip_byte(const Path& file, std::uintmax_t at) {
    std::fstream bytes(file, std::ios::binary | std::ios::in | std::ios::out);
    bytes.seekg(static_cast<std::streamoff>(at));
    const char old = static_cast<char>(bytes.get());
    bytes.seekp(static_cast<std::streamoff>(at));
    bytes.put(static_cast<char>(old ^ 0x55));
    ASSERT_TRUE(bytes.good());
  }
  // Returns the end of the entries in an open segment.
  static std::uintmax_t data_end_offset(const Path& segment) {
    return read_file(segment).value().find_last_not_of('\0') + 1;
  }
};

TEST_F(RecoveryTest, RebuildsAMissingStateFromTheLog) {
  make_log(100);
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  ASSERT_EQ(state_machine.committed_commands().size(), 100u);
  EXPECT_EQ(applied_commands(state_machine).back(), "command 99");
}

TEST_F(RecoveryTest, DoesNotApplyEntriesAgain) {
  make_log(100, state_file());
  FakeStateMachine state_machine(state_file());
  state_machine.on_apply = [](std::string_view command) {
    EXPECT_EQ(command, "new");
    return Result<>{};
  };
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  EXPECT_TRUE(propose_async(*log, "new").get());
  ASSERT_TRUE(log->flush());
  EXPECT_EQ(state_machine.committed_commands().size(), 101u);
}

TEST_F(RecoveryTest, UpdatesAStateThatIsBehind) {
  make_log(100, state_file());
  std::filesystem::copy(state_file(), temp_dir.path() / "old");
  {
    FakeStateMachine state_machine(state_file());
    auto log = open_log(options(), state_machine);
    ASSERT_TRUE(log);
    propose_many(*log, 100, 50);
  }
  FakeStateMachine state_machine(temp_dir.path() / "old");
  ASSERT_EQ(state_machine.committed_commands().size(), 100u);
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  ASSERT_EQ(state_machine.committed_commands().size(), 150u);
  EXPECT_EQ(applied_commands(state_machine).back(), "command 149");
}

TEST_F(RecoveryTest, RejectsAStateAheadOfTheLogWithAnExplanation) {
  make_log(10, state_file());
  std::filesystem::copy(raft_dir(), temp_dir.path() / "old", std::filesystem::copy_options::recursive);
  {
    FakeStateMachine state_machine(state_file());
    auto log = open_log(options(), state_machine);
    ASSERT_TRUE(log);
    propose_many(*log, 10, 10);
  }
  FakeStateMachine state_machine(state_file());
  const Error error = expect_open_error(options_for(temp_dir.path() / "old"), state_machine);
  EXPECT_EQ(error.code, Code::corruption);
  EXPECT_THAT(error.message, HasSubstr("restore"));
  EXPECT_EQ(state_machine.committed_commands().size(), 20u);
}

TEST_F(RecoveryTest, RejectsAStateWithoutALog) {
  make_log(10, state_file());
  std::filesystem::remove_all(raft_dir());
  FakeStateMachine state_machine(state_file());
  for (int i = 0; i < 2; ++i) {
    const Error error = expect_open_error(options(), state_machine);
    EXPECT_EQ(error.code, Code::corruption);
    EXPECT_THAT(error.message, HasSubstr("backup"));
  }
}

TEST_F(RecoveryTest, RejectsTheStateOfAnotherLog) {
  make_log(100, state_file());
  FakeStateMachine other;
  {
    auto log = open_log(options_for(temp_dir.path() / "other"), other);
    ASSERT_TRUE(log);
    propose_many(*log, 1000, 50);
  }
  const Error error = expect_open_error(options(), other);
  EXPECT_EQ(error.code, Code::corruption);
  EXPECT_THAT(error, HasReason("state_of_another_log"));
  FakeStateMachine state_machine(state_file());
  EXPECT_TRUE(open_log(options(), state_machine));
}

TEST_F(RecoveryTest, RejectsTheDirectoryOfAnotherNode) {
  make_log(1);
  FakeStateMachine state_machine;
  Options invalid = options();
  invalid.node_id = 2;
  const Error error = expect_open_error(invalid, state_machine);
  EXPECT_EQ(error.code, Code::conflict);
  EXPECT_THAT(error.message, HasSubstr("node 1"));
}

TEST_F(RecoveryTest, ReportsADirectoryThatCannotBeWritten) {
  FakeStateMachine state_machine;
  EXPECT_EQ(expect_open_error(options_for("/proc/self/raft"), state_machine).code, Code::unavailable);
}

TEST_F(RecoveryTest, RejectsALogWithoutItsBeginning) {
  make_log(10);
  std::filesystem::remove(raft_dir() / "0000000000000001-0000000000000001");
  FakeStateMachine state_machine;
  const Error error = expect_open_error(options(), state_machine);
  EXPECT_EQ(error.code, Code::corruption);
  EXPECT_THAT(error, HasReason("raft_log_missing_beginning"));
}

TEST_F(RecoveryTest, RejectsACorruptSegmentAndKeepsIt) {
  make_log(100);
  const Path segment = find_file(raft_dir(), "0000000000000002-");
  flip_byte(segment, std::filesystem::file_size(segment) / 2);
  FakeStateMachine state_machine;
  const Error error = expect_open_error(options(), state_machine);
  EXPECT_EQ(error.code, Code::corruption);
  EXPECT_THAT(error.message, HasSubstr(segment.filename().string()));
  EXPECT_TRUE(std::filesystem::exists(segment));
}

TEST_F(RecoveryTest, RecoversFromACrashDuringCreation) {
  ASSERT_TRUE(make_directories(raft_dir(), 0700));
  ASSERT_TRUE(write_vote(raft_dir(), {.term = 1}));  // the first file of a new log
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  EXPECT_TRUE(propose_async(*log, "hello").get());
}

TEST_F(RecoveryTest, LosesNothingInACrash) {
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  propose_many(*log, 0, 100);
  const Path image = make_crash_image();
  FakeStateMachine after;
  auto reopened = open_log(options_for(image), after);
  ASSERT_TRUE(reopened);
  EXPECT_EQ(applied_commands(after), applied_commands(state_machine));
  EXPECT_TRUE(propose_async(*reopened, "next").get());
}

// Each case leaves another state after a crash during the last write: some of its sectors are written, others are still
// zero.
class TornWrite : public RecoveryTest {
 protected:
  void SetUp() override {
    FakeStateMachine state_machine;
    auto log = open_log(options(), state_machine);
    ASSERT_TRUE(log);
    for (int i = 0; i < 10; ++i) {
      ASSERT_TRUE(propose_async(*log, std::to_string(i) + std::string(2000, 'x')).get());
      if (i == 8) end_before = data_end_offset(find_file(make_crash_image(), "open-1"));
    }
    image = make_crash_image();
    segment = find_file(image, "open-1");
    end = data_end_offset(segment);
  }
  void expect_commands(std::size_t count) {
    FakeStateMachine state_machine;
    {
      auto log = open_log(options_for(image), state_machine);
      ASSERT_TRUE(log);
      EXPECT_EQ(state_machine.committed_commands().size(), count);
      EXPECT_TRUE(propose_async(*log, "next").get());
    }
    FakeStateMachine again;
    auto log = open_log(options_for(image), again);
    ASSERT_TRUE(log);
    EXPECT_EQ(applied_commands(again), applied_commands(state_machine));
    EXPECT_EQ(applied_commands(again).back(), "next");
  }
  // Expects that the log rejects the corrupt file, also at the second attempt, and does not change it.
  void expect_corrupt() {
    const std::string was = read_file(segment).value();
    for (int i = 0; i < 2; ++i) {
      FakeStateMachine state_machine;
      const Error error = expect_open_error(options_for(image), state_machine);
      EXPECT_EQ(error.code, Code::corruption);
      EXPECT_THAT(error.message, HasSubstr(segment.filename().string()));
      EXPECT_TRUE(read_file(segment).value() == was);
    }
  }
  void zero(std::uintmax_t from, std::uintmax_t to) const {
    std::fstream bytes(segment, std::ios::binary | std::ios::in | std::ios::out);
    bytes.seekp(static_cast<std::streamoff>(from));
    bytes << std::string(static_cast<std::size_t>(to - from), '\0');
  }
  static std::uintmax_t up_to_sector(std::uintmax_t at) { return (at + 511) / 512 * 512; }

  Path image, segment;
  std::uintmax_t end = 0, end_before = 0;  // of the data, and before the last write
};

TEST_F(TornWrite, TheLastSectorsAreMissing) {
  zero(up_to_sector(end - 1000), end);
  expect_commands(9);
}

TEST_F(TornWrite, OnlyTheLastSectorsExist) {
  zero(end_before, up_to_sector(end_before) + 1024);
  expect_commands(9);
}

TEST_F(TornWrite, OneSectorInTheMiddleIsMissing) {
  zero(up_to_sector(end_before) + 512, up_to_sector(end_before) + 1024);
  expect_commands(9);
}

TEST_F(TornWrite, AllSectorsAreMissing) {
  zero(end_before, end);
  expect_commands(9);
}

TEST_F(TornWrite, TheFileEndsInTheMiddleOfTheData) {
  std::filesystem::resize_file(segment, end - 1);
  expect_commands(9);
}

TEST_F(TornWrite, TheFileEndsInTheMiddleOfAHeader) {
  std::filesystem::resize_file(segment, end_before + 20);
  expect_commands(9);
}

TEST_F(TornWrite, TheFileEndsAFewBytesAfterTheLastEntry) {
  const std::uintmax_t padded = (end + 7) / 8 * 8;
  std::filesystem::resize_file(segment, padded + 8);
  expect_commands(10);
}

TEST_F(TornWrite, TheHeaderIsLongerThanTheFile) {
  std::fstream bytes(segment, std::ios::binary | std::ios::in | std::ios::out);
  bytes.seekp(static_cast<std::streamoff>((end + 7) / 8 * 8 + 8));
  bytes.write("\xff\xff\x01\0\0\0\0\0", 8);  // a count without the entries
  bytes.close();
  std::filesystem::resize_file(segment, (end + 7) / 8 * 8 + 64);
  expect_commands(10);
}

TEST_F(TornWrite, TheFirstWriteIsMissing) {
  std::filesystem::resize_file(segment, 0);
  std::filesystem::resize_file(segment, 8u << 20);
  expect_commands(0);
}

TEST_F(TornWrite, AnAllocatedSegmentIsEmpty) {
  std::filesystem::resize_file(image / "open-2", 0);
  expect_commands(10);
}

TEST_F(TornWrite, RepairCanBeInterrupted) {
  std::filesystem::resize_file(segment, (end + 7) / 8 * 8);
  expect_commands(10);
}

// Damage that cannot come from an interrupted write may affect acknowledged entries.
TEST_F(TornWrite, AFlippedBitInTheLastWriteIsDamage) {
  flip_byte(segment, end - 100);
  expect_corrupt();
}

TEST_F(TornWrite, AFlippedBitInTheFirstWriteIsDamageAndLaterEntriesAreKept) {
  flip_byte(segment, 500);
  expect_corrupt();
}

TEST_F(TornWrite, AFlippedBitInAHeaderIsDamage) {
  flip_byte(segment, end_before + 9);
  expect_corrupt();
}

TEST_F(TornWrite, AMissingSectorBeforeTheLastWriteIsDamage) {
  zero(1024, 1536);
  expect_corrupt();
}

TEST_F(TornWrite, AMissingBeginningIsDamage) {
  zero(0, 512);
  expect_corrupt();
}

}  // namespace
}  // namespace cc::consensus
