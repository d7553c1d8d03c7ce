// No acknowledged command is lost when the process is killed with SIGKILL at any moment, also during snapshots.
//
// The killed process is this program, started again with a filter that selects the test below. Without a directory that
// test does nothing.
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <random>
#include <set>

#include <spawn.h>

#include "base/mutex.h"
#include "base/text/text.h"
#include "store/consensus/log_fixture.h"

extern char** environ;

namespace cc::consensus {
namespace {

constexpr const char* kDirectory = "CONSENSUS_TEST_FOLDER";
constexpr const char* kRound = "CONSENSUS_TEST_ROUND";
constexpr const char* kBytes = "CONSENSUS_TEST_BYTES";
constexpr const char* kSnapshots = "CONSENSUS_TEST_SNAPSHOTS";
constexpr const char* kCopied = "CONSENSUS_TEST_COPIED";
constexpr int kAcknowledgements = 3;  // file descriptor: one number of eight bytes for each acknowledged command

Options options_in(const Path& directory, unsigned snapshot_after, std::uint64_t copied_state) {
  Options options;
  options.directory = directory / "raft";
  options.min_free_bytes = 0;
  options.snapshot_threshold_entries = snapshot_after;
  options.max_snapshot_copy_bytes = copied_state;
  options.trailing_entries = 10;
  return options;
}

std::string make_command(std::uint64_t id, std::size_t bytes) {
  std::string command = std::to_string(id) + " ";
  command.resize(std::max(command.size(), bytes), 'x');
  return command;
}

// Proposes numbers that are unique among all rounds, sixteen at a time, until it is killed.
TEST(KillTest, DISABLED_Victim) {
  const char* directory = std::getenv(kDirectory);
  ASSERT_NE(directory, nullptr) << "only the tests below start it";
  const std::uint64_t round = parse_uint(std::getenv(kRound), "round").value();
  const std::size_t bytes = parse_uint(std::getenv(kBytes), "bytes").value();
  FakeStateMachine state_machine(Path(directory) / "state");
  const auto snapshot_after = static_cast<unsigned>(parse_uint(std::getenv(kSnapshots), "entries").value());
  auto log = Log::open(options_in(directory, snapshot_after, parse_uint(std::getenv(kCopied), "bytes").value()),
                       state_machine);
  ASSERT_TRUE(log) << log.error().message;
  std::uint64_t next = round * 1'000'000;  // guarded by mutex, so that numbers are proposed in their order
  RecursiveMutex mutex;                    // a callback may run within propose()
  std::function<void()> propose = [&] {
    const RecursiveMutexLock lock(mutex);
    const std::uint64_t id = ++next;
    (*log)->propose(make_command(id, bytes), std::chrono::seconds(60), [&, id](Result<std::string> result) {
      if (!result || ::write(kAcknowledgements, &id, sizeof id) != sizeof id) std::abort();
      propose();
    });
  };
  for (int i = 0; i < 16; ++i)
    propose();
  ::pause();
}

struct Mix {
  std::size_t bytes;  // size of a command
  unsigned snapshot_after;
  int rounds;
  std::size_t max;  // maximum number of acknowledged commands in a round
  std::uint64_t copied_state = 1u << 30;
};

class CrashTest : public testing::TestWithParam<Mix> {
 protected:
  // Runs a process until it has acknowledged this many commands, and a little longer; returns all acknowledged
  // commands.
  std::vector<std::uint64_t> run_and_kill(int round, std::size_t after) {
    int ends[2];
    EXPECT_EQ(::pipe2(ends, O_CLOEXEC), 0);
    ::setenv(kDirectory, directory.path().c_str(), 1);
    ::setenv(kRound, std::to_string(round).c_str(), 1);
    ::setenv(kBytes, std::to_string(GetParam().bytes).c_str(), 1);
    ::setenv(kSnapshots, std::to_string(GetParam().snapshot_after).c_str(), 1);
    ::setenv(kCopied, std::to_string(GetParam().copied_state).c_str(), 1);
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, ends[1], kAcknowledgements);
    posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
    for (const char* name : {"GTEST_TOTAL_SHARDS", "GTEST_SHARD_INDEX"})
      ::unsetenv(name);  // otherwise the test of the killed process could belong to another shard
    std::string self = std::filesystem::read_symlink("/proc/self/exe").string();
    std::string filter = "--gtest_filter=KillTest.DISABLED_Victim";
    std::string disabled = "--gtest_also_run_disabled_tests";
    char* arguments[] = {self.data(), filter.data(), disabled.data(), nullptr};
    pid_t victim = 0;
    EXPECT_EQ(::posix_spawn(&victim, self.c_str(), &actions, nullptr, arguments, environ), 0);
    posix_spawn_file_actions_destroy(&actions);
    ::close(ends[1]);

    std::vector<std::uint64_t> acknowledged;
    std::uint64_t id = 0;
    while (::read(ends[0], &id, sizeof id) == sizeof id) {
      acknowledged.push_back(id);
      if (acknowledged.size() == after) ::kill(victim, SIGKILL);
    }
    ::close(ends[0]);
    int status = 0;
    ::waitpid(victim, &status, 0);
    EXPECT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL) << "the victim ended by itself";
    return acknowledged;
  }

  TempDirectory directory;
  const unsigned seed = std::random_device{}();
  std::mt19937 random{seed};
};

TEST_P(CrashTest, LosesAndRepeatsNoAcknowledgedCommand) {
  const Mix mix = GetParam();
  SCOPED_TRACE("seed " + std::to_string(seed));
  const Path state = directory.path() / "state";
  std::vector<std::uint64_t> acknowledged;
  Index snapshot = 0;
  for (int round = 1; round <= mix.rounds; ++round) {
    const std::size_t after = std::uniform_int_distribution<std::size_t>(1, mix.max)(random);
    for (const std::uint64_t id : run_and_kill(round, after))
      acknowledged.push_back(id);

    // Everything is in the log or in its snapshot.
    if (round % 4 == 0 && mix.copied_state > 0) std::filesystem::remove(state);
    FakeStateMachine state_machine(state);
    auto log = Log::open(options_in(directory.path(), mix.snapshot_after, mix.copied_state), state_machine);
    ASSERT_TRUE(log) << log.error().message << " in round " << round;
    std::vector<std::uint64_t> done;
    for (const auto& [index, command] : state_machine.committed_commands()) {
      done.push_back(std::strtoull(command.c_str(), nullptr, 10));
    }
    const std::set<std::uint64_t> once(done.begin(), done.end());
    EXPECT_EQ(once.size(), done.size()) << "done twice";
    EXPECT_TRUE(std::ranges::is_sorted(done));
    for (const std::uint64_t id : acknowledged)
      ASSERT_TRUE(once.contains(id)) << id << " lost in round " << round;
    snapshot = (*log)->status().snapshot_index;
  }
  EXPECT_EQ(snapshot > 0, mix.snapshot_after < 10'000);
}

// Small commands with a snapshot every few batches, copied or not; and large ones that fill many segments.
INSTANTIATE_TEST_SUITE_P(
    Commands, CrashTest,
    testing::Values(Mix{.bytes = 20, .snapshot_after = 40, .rounds = 20, .max = 400},
                    Mix{.bytes = 20, .snapshot_after = 40, .rounds = 20, .max = 400, .copied_state = 0},
                    Mix{.bytes = 100'000, .snapshot_after = 1'000'000, .rounds = 10, .max = 60}));

}  // namespace
}  // namespace cc::consensus
