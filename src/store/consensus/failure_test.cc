// After a failure, the log fails pending proposals with the reason, and recovers by itself.
#include <signal.h>
#include <sys/mount.h>
#include <sys/resource.h>

#include <atomic>
#include <cerrno>
#include <fstream>

#include "base/test_errors.h"
#include "store/consensus/log_fixture.h"

namespace cc::consensus {
namespace {

using testing::HasSubstr;

class FailureTest : public LogFixture {
 protected:
  static void expect_unavailable(const Result<std::string>& result, const testing::Matcher<std::string>& reason) {
    ASSERT_FALSE(result);
    EXPECT_EQ(result.error().code, Code::unavailable);
    EXPECT_THAT(result.error().message, reason);
  }
};

TEST_F(FailureTest, RetriesACommandThatCannotBeApplied) {
  FakeStateMachine state_machine;
  std::atomic<bool> broken = true;
  state_machine.on_apply = [&](std::string_view command) -> Result<> {
    if (command == "poison" && broken) return fail(Code::internal, "the moon is full");
    return {};
  };
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  EXPECT_TRUE(propose_async(*log, "before").get());
  expect_unavailable(propose_async(*log, "poison").get(), HasSubstr("the moon is full"));
  ASSERT_TRUE(eventually([&] { return state_machine.rollback_count >= 3; }));  // it keeps trying
  EXPECT_THAT(log->status().error, HasSubstr("the moon is full"));
  EXPECT_EQ(log->status().role, Role::unavailable);
  EXPECT_FALSE(log->is_local_read_stale()) << "no other node acknowledges anything";
  expect_unavailable(propose_async(*log, "meanwhile").get(), HasSubstr("the moon is full"));
  broken = false;
  ASSERT_TRUE(propose_until_accepted(*log, "after"));
  EXPECT_EQ(applied_commands(state_machine), (std::vector<std::string>{"before", "poison", "after"}));
  EXPECT_EQ(log->status().error, "");
}

TEST_F(FailureTest, RetriesABatchThatCannotBeDelivered) {
  FakeStateMachine state_machine;
  std::atomic<int> failures = 0;
  state_machine.on_deliver = [&]() -> Result<> {
    if (failures > 0 && failures-- > 0) return fail(Code::unavailable, "no server");
    return {};
  };
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  EXPECT_TRUE(propose_async(*log, "before").get());
  failures = 3;
  expect_unavailable(propose_async(*log, "unlucky").get(), HasSubstr("no server"));
  ASSERT_TRUE(propose_until_accepted(*log, "after"));
  EXPECT_EQ(applied_commands(state_machine), (std::vector<std::string>{"before", "unlucky", "after"}));
}

TEST_F(FailureTest, RetriesACommitAfterTheResponse) {
  FakeStateMachine state_machine;
  std::atomic<bool> full = false;
  state_machine.on_commit = [&]() -> Result<> {
    if (full) return fail(Code::unavailable, "no room for the state");
    return {};
  };
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  EXPECT_TRUE(propose_async(*log, "before").get());
  ASSERT_TRUE(log->flush());
  full = true;
  EXPECT_TRUE(propose_async(*log, "answered").get());  // the command is in the log
  const auto flushed = log->flush();
  ASSERT_FALSE(flushed);
  EXPECT_THAT(flushed.error().message, HasSubstr("no room for the state"));
  EXPECT_EQ(applied_commands(state_machine), std::vector<std::string>{"before"});
  full = false;
  ASSERT_TRUE(propose_until_accepted(*log, "after"));
  ASSERT_TRUE(log->flush());
  EXPECT_EQ(applied_commands(state_machine), (std::vector<std::string>{"before", "answered", "after"}));
}

TEST_F(FailureTest, KeepsCommandsBeforeOneThatFails) {
  FakeStateMachine state_machine;
  std::atomic<bool> broken = true;
  state_machine.on_apply = [&](std::string_view command) -> Result<> {
    if (command == "poison" && broken) return fail(Code::internal, "the moon is full");
    return {};
  };
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  std::vector<ResponseFuture> responses;
  for (const char* command : {"one", "two", "three", "poison"})
    responses.push_back(propose_async(*log, command));
  EXPECT_FALSE(responses.back().get());
  ASSERT_TRUE(eventually([&] { return state_machine.rollback_count >= 3; }));
  EXPECT_EQ(applied_commands(state_machine), (std::vector<std::string>{"one", "two", "three"}));
  broken = false;
  ASSERT_TRUE(propose_until_accepted(*log, "after"));
}

TEST_F(FailureTest, AnswersAllPendingProposalsWhenTheLogStops) {
  FakeStateMachine state_machine;
  std::atomic<bool> broken = false;
  state_machine.on_apply = [&](std::string_view) -> Result<> {
    if (broken) return fail(Code::unavailable, "stop");
    return {};
  };
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  std::vector<ResponseFuture> responses;
  for (int i = 0; i < 3000; ++i) {
    if (i == 1000) broken = true;
    responses.push_back(propose_async(*log, std::to_string(i)));
  }
  std::size_t accepted = 0;
  for (auto& response : responses) {
    if (response.get()) ++accepted;
  }
  EXPECT_LT(accepted, 3000u);
  broken = false;
  ASSERT_TRUE(propose_until_accepted(*log, "healed"));
  EXPECT_GT(state_machine.committed_commands().size(), accepted);
}

TEST_F(FailureTest, ShutsDownDuringAFailure) {
  FakeStateMachine state_machine;
  state_machine.on_apply = [](std::string_view) -> Result<> { return fail(Code::unavailable, "never"); };
  Options slow = options();
  slow.reopen_delay = std::chrono::hours(1);
  auto log = open_log(slow, state_machine);
  ASSERT_TRUE(log);
  EXPECT_FALSE(propose_async(*log, "x").get());
  log.reset();
  EXPECT_EQ(state_machine.committed_commands().size(), 0u);
}

TEST_F(FailureTest, RejectsProposalsBeforeTheDiskIsFull) {
  FakeStateMachine state_machine;
  Options demanding = options();
  demanding.min_free_bytes = ~std::uint64_t{0};
  auto log = open_log(demanding, state_machine);
  ASSERT_TRUE(log);
  expect_unavailable(propose_async(*log, "x").get(), HasReason("disk_nearly_full"));
  EXPECT_EQ(log->status().role, Role::leader);
  EXPECT_THAT(log->status().error, HasReason("disk_nearly_full"));
}

TEST_F(FailureTest, AcceptsEssentialCommandsOnANearlyFullDisk) {
  FakeStateMachine state_machine;
  Options demanding = options();
  demanding.min_free_bytes = ~std::uint64_t{0};
  auto log = open_log(demanding, state_machine);
  ASSERT_TRUE(log);
  const auto rejected = propose_async(*log, "x").get();
  expect_unavailable(rejected, HasReason("disk_nearly_full"));
  EXPECT_TRUE(is_definitely_not_applied(rejected.error())) << rejected.error().message;
  EXPECT_TRUE(propose_async(*log, "essential: forget").get());
  expect_unavailable(propose_async(*log, "y").get(), HasReason("disk_nearly_full"));
  ASSERT_TRUE(log->flush());
  EXPECT_EQ(applied_commands(state_machine), (std::vector<std::string>{"essential: forget"}));
}

// The file size limit of the process simulates a full disk.
class FileSizeLimit {
 public:
  explicit FileSizeLimit(rlim_t bytes) {
    old_handler_ = ::signal(SIGXFSZ, SIG_IGN);
    ::getrlimit(RLIMIT_FSIZE, &old_);
    const rlimit limit{bytes, old_.rlim_max};
    ::setrlimit(RLIMIT_FSIZE, &limit);
  }
  ~FileSizeLimit() {
    ::setrlimit(RLIMIT_FSIZE, &old_);
    ::signal(SIGXFSZ, old_handler_);
  }

 private:
  rlimit old_{};
  void (*old_handler_)(int) = nullptr;
};

TEST_F(FailureTest, RecoversWhenAFileCanGrowAgain) {
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  std::vector<std::string> acknowledged;
  const auto propose = [&](int i) {
    const std::string command = std::to_string(i) + std::string(300'000, 'x');
    const auto result = propose_async(*log, command).get();
    if (result) acknowledged.push_back(command);
    return result;
  };
  ASSERT_TRUE(propose(0));
  ASSERT_TRUE(eventually([&] { return std::filesystem::exists(raft_dir() / "open-2"); }));
  {
    const FileSizeLimit limit(2u << 20);
    int next = 1;
    while (propose(next))
      ASSERT_LT(next++, 100);
    EXPECT_GT(acknowledged.size(), 3u);
    for (int i = 0; i < 10; ++i)
      expect_unavailable(propose(++next), HasSubstr("disk"));
  }
  ASSERT_TRUE(propose_until_accepted(*log, "healed"));
  log.reset();
  FakeStateMachine again;
  auto reopened = open_log(options(), again);
  ASSERT_TRUE(reopened);
  const auto all = applied_commands(again);
  ASSERT_GE(all.size(), acknowledged.size() + 1);
  for (std::size_t i = 0; i < acknowledged.size(); ++i)
    EXPECT_TRUE(all[i] == acknowledged[i]) << i;
  EXPECT_EQ(all.back(), "healed");
}

// A small separate disk; requires root.
class PrivilegedFullDiskTest : public FailureTest {
 protected:
  void SetUp() override {
    FailureTest::SetUp();
    disk = temp_dir.path() / "disk";
    std::filesystem::create_directory(disk);
    mounted = ::mount("tmpfs", disk.c_str(), "tmpfs", 0, "size=48m") == 0;
    ASSERT_TRUE(mounted) << "mounting a file system needs root";
  }
  void TearDown() override {
    if (mounted) ::umount2(disk.c_str(), MNT_DETACH);
  }
  Options options_on_disk() const {
    Options changed = options();
    changed.directory = disk / "raft";
    return changed;
  }
  void fill(std::uintmax_t leave) const {
    std::ofstream ballast(disk / "ballast", std::ios::binary);
    const std::string page(4096, 'b');
    while (std::filesystem::space(disk).available > leave && ballast.flush())
      ballast << page;
  }
  Path disk;
  bool mounted = false;
};

TEST_F(PrivilegedFullDiskTest, RecoversWhenThereIsSpaceAgain) {
  FakeStateMachine state_machine;
  auto log = open_log(options_on_disk(), state_machine);
  ASSERT_TRUE(log);
  std::vector<std::string> acknowledged;
  const auto propose = [&](int i) {
    const std::string command = std::to_string(i) + std::string(100'000, 'x');
    const bool accepted = propose_async(*log, command).get().has_value();
    if (accepted) acknowledged.push_back(command);
    return accepted;
  };
  int next = 0;
  ASSERT_TRUE(propose(next++));
  ASSERT_TRUE(eventually([&] { return std::filesystem::exists(options_on_disk().directory / "open-2"); }));
  fill(0);
  while (propose(next))
    ASSERT_LT(next++, 1000);
  for (int i = 0; i < 300; ++i)
    propose(next++);
  std::filesystem::remove(disk / "ballast");
  ASSERT_TRUE(propose_until_accepted(*log, "healed"));
  log.reset();
  FakeStateMachine again;
  auto reopened = open_log(options_on_disk(), again);
  ASSERT_TRUE(reopened);
  const auto all = applied_commands(again);
  std::size_t found = 0;
  for (const std::string& command : all) {
    if (found < acknowledged.size() && command == acknowledged[found]) ++found;
  }
  EXPECT_EQ(found, acknowledged.size());
  EXPECT_EQ(all.back(), "healed");
}

TEST_F(PrivilegedFullDiskTest, RejectsAndAcceptsProposalsAsFreeSpaceChanges) {
  FakeStateMachine state_machine;
  Options guarded = options_on_disk();
  guarded.min_free_bytes = 4u << 20;
  auto log = open_log(guarded, state_machine);
  ASSERT_TRUE(log);
  EXPECT_TRUE(propose_async(*log, "before").get());
  ASSERT_TRUE(eventually([&] { return std::filesystem::exists(guarded.directory / "open-2"); }));
  fill(2u << 20);
  expect_unavailable(propose_async(*log, "full").get(), HasReason("disk_nearly_full"));
  std::filesystem::remove(disk / "ballast");
  ASSERT_TRUE(propose_until_accepted(*log, "after"));
  EXPECT_EQ(applied_commands(state_machine), (std::vector<std::string>{"before", "after"}));
  EXPECT_EQ(log->status().error, "");
}

}  // namespace
}  // namespace cc::consensus
