#include "store/state/sqlite/snapshot.h"

#include <filesystem>
#include <thread>

#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class Snapshots : public StateTest {
 protected:
  Path snapshot() {
    auto held = state->begin_snapshot();
    EXPECT_TRUE(held) << held.error().message;
    return written(**held);
  }
  Path written(State::Snapshot& held) {
    const Path to = elsewhere.path() / std::to_string(++snapshots_);
    const auto done = held.write_to(to);
    EXPECT_TRUE(done) << done.error().message;
    return to;
  }
  Path beside(const char* suffix) const { return file.string() + suffix; }
  std::size_t files() const {
    return static_cast<std::size_t>(
        std::distance(std::filesystem::directory_iterator(directory.path()), std::filesystem::directory_iterator()));
  }

  TempDirectory elsewhere;

 private:
  int snapshots_ = 0;
};

TEST_F(Snapshots, ContainTheirPosition) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const auto held = state->begin_snapshot().value();
  const AppliedPosition& reported = held->position();
  const AppliedPosition is = state->applied_position();
  EXPECT_EQ(reported.applied_index, is.applied_index);
  EXPECT_EQ(reported.last_command_crc, is.last_command_crc);
  EXPECT_EQ(reported.revision, is.revision);
  EXPECT_EQ(reported.cluster_id, is.cluster_id);
  EXPECT_EQ(held->size_bytes(), std::filesystem::file_size(written(*held)));
}

// The files after a power failure at this moment.
TEST_F(Snapshots, NeedNoCopyWhenTheStateIsSynced) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const std::size_t before = files();
  const auto held = state->begin_snapshot().value();
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  ASSERT_TRUE(held->make_durable());
  EXPECT_EQ(files(), before);
  for (const char* suffix : {"", "-wal"})
    std::filesystem::copy(beside(suffix), elsewhere.path() / (std::string("state.db") + suffix));
  const auto other = State::open(elsewhere.path() / "state.db").value();
  EXPECT_EQ(other->compute_checksum().value(), checksum());
}

TEST_F(Snapshots, RestoreAnotherNodeToTheSameState) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(commands.put_user("li"));
  auto other = State::open(elsewhere.path() / "state.db").value();
  ASSERT_TRUE(other->restore(snapshot()));
  EXPECT_EQ(other->compute_checksum().value(), checksum());
  EXPECT_EQ(other->applied_position().applied_index, state->applied_position().applied_index);
  EXPECT_EQ(other->applied_position().cluster_id, state->applied_position().cluster_id);

  const auto next = commands.publish(kTestConfigAddress, "a: 2\n").SerializeAsString();
  ASSERT_TRUE(other->apply(++index_, next) && state->apply(index_, next));
  ASSERT_TRUE(other->commit() && state->commit());
  EXPECT_EQ(other->compute_checksum().value(), checksum());
}

TEST_F(Snapshots, ContainWhatWasCommittedAtTheirStart) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const std::string sum = checksum();
  apply(commands.publish(kTestConfigAddress, "a: not committed\n"));
  auto held = state->begin_snapshot().value();
  commit();
  run_ok(commands.publish(kTestConfigAddress, "a: later\n"));
  EXPECT_EQ(held->position().applied_index, 2);
  const Path file = written(*held);

  auto other = State::open(elsewhere.path() / "state.db").value();
  ASSERT_TRUE(other->restore(file));
  EXPECT_EQ(other->compute_checksum().value(), sum);
}

TEST_F(Snapshots, AreWrittenOnAnotherThreadWhileApplying) {
  for (int i = 0; i < 200; ++i)
    apply(commands.publish("prod/shop/default/" + std::to_string(i), std::string(2000, 'x'), "text"));
  commit();
  const std::string sum = checksum();
  auto held = state->begin_snapshot().value();
  Path file;
  std::thread writer([&] { file = written(*held); });
  for (int i = 0; i < 400; ++i)
    run(commands.publish("prod/shop/default/" + std::to_string(i), std::string(2000, 'y'), "text"));
  writer.join();

  auto other = State::open(elsewhere.path() / "state.db").value();
  ASSERT_TRUE(other->restore(file));
  EXPECT_EQ(other->compute_checksum().value(), sum);
}

TEST_F(Snapshots, AreWrittenOnce) {
  auto held = state->begin_snapshot().value();
  written(*held);
  EXPECT_FALSE(held->write_to(elsewhere.path() / "again"));
}

TEST_F(Snapshots, ReportWriteErrors) {
  const auto error = state->begin_snapshot().value()->write_to(elsewhere.path() / "nowhere" / "file").error();
  EXPECT_EQ(error.code, Code::unavailable);
  EXPECT_THAT(error.message, HasSubstr("nowhere"));
}

TEST_F(Snapshots, CanBeStopped) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const Path full = snapshot();
  std::stop_source stop;
  auto other = State::open(elsewhere.path() / "state.db", {}, stop.get_token()).value();
  const std::string sum = other->compute_checksum().value();
  stop.request_stop();
  EXPECT_EQ(other->restore(full).error().code, Code::unavailable);
  EXPECT_EQ(other->compute_checksum().value(), sum);
  const auto held = open_snapshot(file, stop.get_token()).value();
  EXPECT_EQ(held->write_to(elsewhere.path() / "half").error().code, Code::unavailable);
}

TEST_F(Snapshots, CanOutliveARestore) {
  const Path early = snapshot();
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  auto held = state->begin_snapshot().value();
  ASSERT_TRUE(state->restore(early));
  auto other = State::open(elsewhere.path() / "state.db").value();
  ASSERT_TRUE(other->restore(written(*held)));
  EXPECT_EQ(other->applied_position().applied_index, 2);
}

TEST_F(Snapshots, StopTheProgramInsteadOfReplacingAnOpenTransaction) {
  const Path early = snapshot();
  apply(commands.publish(kTestConfigAddress, "a: 1\n"));
  EXPECT_DEATH(static_cast<void>(state->restore(early)), "in_transaction");
}

TEST_F(Snapshots, ReplaceTheStateAlsoAfterReopening) {
  const std::string sum = checksum();
  const Path early = snapshot();
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  ASSERT_TRUE(state->restore(early));
  EXPECT_EQ(checksum(), sum);
  EXPECT_THAT(releases(), IsEmpty());
  index_ = state->applied_position().applied_index;
  EXPECT_EQ(run_ok(commands.publish(kTestConfigAddress, "a: 2\n")).published(0).release_number(), 1);
  reopen();
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 2\n");
  state.reset();
  EXPECT_FALSE(std::filesystem::exists(beside(".incoming")));
  EXPECT_FALSE(std::filesystem::exists(beside(".restored")));
}

TEST_F(Snapshots, AreDetectedByQueriesWithTheOldFileOpen) {
  const Path early = snapshot();
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  EXPECT_EQ(queries.list_configs({}, {}, {}).value().items.size(), 1u);
  ASSERT_TRUE(state->restore(early));
  EXPECT_EQ(queries.list_configs({}, {}, {}).value().items.size(), 0u);
  index_ = state->applied_position().applied_index;
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  EXPECT_EQ(queries.get_release(make_address(kTestConfigAddress), 1).value()->content.unchecked_bytes(), "a: 2\n");
}

TEST_F(Snapshots, CanBeRestoredWhileQueriesRun) {
  for (int i = 0; i < 50; ++i)
    apply(commands.publish("prod/shop/default/" + std::to_string(i), "x", "text"));
  commit();
  const Path full = snapshot();
  std::atomic<bool> stop = false;
  std::atomic<int> query_count = 0;
  std::vector<std::jthread> askers;
  for (int i = 0; i < 3; ++i) {
    askers.emplace_back([&] {
      while (!stop) {
        const auto page = queries.list_configs({}, {.limit = 1000}, {});
        ASSERT_TRUE(page) << page.error().message;
        ASSERT_EQ(page->items.size() % 50, 0);
        ++query_count;
      }
    });
  }
  for (int round = 0; round < 10; ++round) {
    while (query_count < round)
      std::this_thread::yield();
    ASSERT_TRUE(state->restore(full));
    index_ = state->applied_position().applied_index;
    for (int i = 0; i < 50; ++i)
      apply(commands.publish("prod/shop/more/" + std::to_string(i), "x", "text"));
    commit();
  }
  stop = true;
}

// The reference in the log contains the SHA-256 of the file, which detects any changed byte.
TEST_F(Snapshots, AreRejectedWithoutChangesIfInvalid) {
  for (int i = 0; i < 100; ++i)
    apply(commands.publish("prod/shop/default/" + std::to_string(i), std::string(2000, 'x'), "text"));
  commit();
  const std::string good = read_file(snapshot()).value();
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const std::string sum = checksum();
  const auto refused = [&](const std::string& content) {
    const Path bad = elsewhere.path() / "bad";
    EXPECT_TRUE(write_file(bad, content));
    const auto restored = state->restore(bad);
    return !restored && restored.error().code == Code::corruption;
  };
  std::string cut_up = good;
  for (std::size_t page = 4096; page + 4096 < cut_up.size(); page += 2 * 4096)
    cut_up.replace(page, 4096, std::string(4096, '\0'));
  EXPECT_TRUE(refused(cut_up));
  EXPECT_TRUE(refused(good.substr(0, good.size() / 2)));
  EXPECT_TRUE(refused("no snapshot at all"));
  EXPECT_EQ(state->restore(elsewhere.path() / "none").error().code, Code::not_found);
  EXPECT_EQ(checksum(), sum);
  EXPECT_EQ(files(), 3u) << "nothing is left beside the state";
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
}

TEST_F(Snapshots, KeepTheOldStateAfterACrashWhileReceiving) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const std::string sum = checksum();
  state.reset();
  ASSERT_TRUE(write_file(beside(".incoming"), "half a state"));
  reopen();
  EXPECT_EQ(checksum(), sum);
  EXPECT_FALSE(std::filesystem::exists(beside(".incoming")));
}

TEST_F(Snapshots, KeepTheNewStateAfterACrashDuringTheReplacement) {
  // The old state after a crash: the latest commits are only in its -wal.
  run_ok(commands.publish(kTestConfigAddress, "a: old\n"));
  const TempDirectory crashed;
  for (const char* suffix : {"", "-wal"})
    std::filesystem::copy_file(beside(suffix), crashed.path() / ("state.db" + std::string(suffix)));

  const Path new_file = elsewhere.path() / "state.db";
  std::string sum;
  {
    auto other = State::open(new_file).value();
    TestCommandFactory others;
    ASSERT_TRUE(other->apply(1, others.initialize_cluster().SerializeAsString()));
    ASSERT_TRUE(other->apply(2, others.publish(kTestConfigAddress, "a: new\n").SerializeAsString()));
    ASSERT_TRUE(other->commit());
    sum = other->compute_checksum().value();
  }
  std::filesystem::copy_file(new_file, crashed.path() / "state.db.restored");

  const auto reopened = State::open(crashed.path() / "state.db").value();
  EXPECT_EQ(reopened->compute_checksum().value(), sum);
  EXPECT_FALSE(std::filesystem::exists(crashed.path() / "state.db.restored"));
}

TEST_F(Snapshots, KeepTheNewStateAfterACrashThatLeftNoWal) {
  const std::string sum = checksum();
  state.reset();
  const TempDirectory crashed;
  std::filesystem::copy_file(file, crashed.path() / "state.db.restored");
  ASSERT_TRUE(write_file(crashed.path() / "state.db", std::string(8192, 'x')));  // any content
  EXPECT_EQ(State::open(crashed.path() / "state.db").value()->compute_checksum().value(), sum);
}

}  // namespace
}  // namespace cc::state
