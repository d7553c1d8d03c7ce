#include <random>

#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class StateApplyTest : public StateTest {};

TEST_F(StateApplyTest, StartsAtTheBeginning) {
  const TempDirectory other;
  const auto fresh = State::open(other.path() / "state.db").value();
  const AppliedPosition position = fresh->applied_position();
  EXPECT_EQ(position.applied_index, 0);
  EXPECT_EQ(position.revision, 0);
  EXPECT_EQ(position.cluster_id, "");
}

TEST_F(StateApplyTest, HasThePositionOfTheLastCommit) {
  const auto command = commands.publish(kTestConfigAddress, "a: 1\n");
  apply(command);
  EXPECT_EQ(state->applied_position().applied_index, 1);
  commit();
  const AppliedPosition position = state->applied_position();
  EXPECT_EQ(position.applied_index, 2);
  EXPECT_EQ(position.last_command_crc, crc32(command.SerializeAsString()));
  EXPECT_EQ(position.revision, 2);
  EXPECT_EQ(position.cluster_id, "01J0000000000000000000CLUS");
}

TEST_F(StateApplyTest, KeepsCommittedChangesAfterReopening) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const AppliedPosition was = state->applied_position();
  const std::string sum = checksum();
  reopen();
  EXPECT_EQ(state->applied_position().applied_index, was.applied_index);
  EXPECT_EQ(state->applied_position().last_command_crc, was.last_command_crc);
  EXPECT_EQ(state->applied_position().revision, was.revision);
  EXPECT_EQ(checksum(), sum);
}

TEST_F(StateApplyTest, LosesUncommittedChangesAfterReopening) {
  const std::string sum = checksum();
  apply(commands.publish(kTestConfigAddress, "a: 1\n"));
  reopen();
  EXPECT_EQ(checksum(), sum);
  EXPECT_EQ(state->applied_position().applied_index, 1);
}

TEST_F(StateApplyTest, HidesUncommittedChanges) {
  apply(commands.publish(kTestConfigAddress, "a: 1\n"));
  EXPECT_THAT(releases(), IsEmpty());
  EXPECT_EQ(queries.list_configs({}, {}, {}).value().items.size(), 0u);
  commit();
  EXPECT_THAT(releases(), SizeIs(1));
  EXPECT_EQ(queries.list_configs({}, {}, {}).value().items.size(), 1u);
}

TEST_F(StateApplyTest, RevertsTheOpenTransactionInARollback) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const std::string sum = checksum();
  apply(commands.publish(kTestConfigAddress, "a: 2\n"));
  apply(commands.put_user("li"));
  state->roll_back();
  EXPECT_THAT(commit().events, IsEmpty());
  EXPECT_EQ(checksum(), sum);

  index_ = state->applied_position().applied_index;  // the log applies the same entries again
  const auto outcome = apply(commands.publish(kTestConfigAddress, "a: 2\n"));
  EXPECT_EQ(outcome.published(0).release_number(), 2);
  EXPECT_EQ(outcome.revision(), 3);
  const ChangeSet changes = commit();
  EXPECT_THAT(changes.events, SizeIs(1));
  EXPECT_FALSE(changes.identity_changed);
}

TEST_F(StateApplyTest, RollsBackAllBatchesOfATransaction) {
  const auto first = commands.publish(kTestConfigAddress, "a: 1\n");
  const auto second = commands.publish(kTestConfigAddress, "a: 2\n");
  apply(first);
  EXPECT_THAT(state->take_changes().events, SizeIs(1));
  apply(second);
  EXPECT_THAT(state->take_changes().events, SizeIs(1));
  EXPECT_EQ(state->applied_position().applied_index, 1) << "what is not committed does not count";
  state->roll_back();

  // The log applies the same commands again: they are not repeated requests.
  index_ = state->applied_position().applied_index;
  EXPECT_FALSE(apply(first).is_duplicate());
  EXPECT_FALSE(apply(second).is_duplicate());
  EXPECT_THAT(commit().events, SizeIs(2));
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 2\n");
}

TEST_F(StateApplyTest, ReportsPermissionsBeforeTheCommit) {
  apply(commands.put_user("li"));
  EXPECT_TRUE(state->take_changes().identity_changed);
  EXPECT_THAT(state->read_identity_data().value().users, SizeIs(2));
  state->roll_back();
  EXPECT_THAT(state->read_identity_data().value().users, SizeIs(1));
}

TEST_F(StateApplyTest, AllowsOnlyARollbackAfterAFailure) {
  const std::string sum = checksum();
  apply(commands.publish(kTestConfigAddress, "a: 1\n"));
  ASSERT_FALSE(state->apply(3, "\xff\xff"));
  EXPECT_FALSE(state->apply(3, commands.publish(kTestConfigAddress, "a: 2\n").SerializeAsString()));
  EXPECT_FALSE(state->commit());
  state->roll_back();
  EXPECT_EQ(checksum(), sum);
  index_ = 1;
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
}

TEST_F(StateApplyTest, AppliesAnIndexOnce) {
  const auto command = commands.publish(kTestConfigAddress, "a: 1\n").SerializeAsString();
  EXPECT_EQ(state->apply(1, command).error().code, Code::internal);
  state->roll_back();
  ASSERT_TRUE(state->apply(5, command));  // entries that are not commands also use indexes
  EXPECT_EQ(state->apply(5, command).error().code, Code::internal);
  state->roll_back();
}

TEST_F(StateApplyTest, StopsAtACommandOfANewerVersion) {
  const auto unknown = state->apply(2, std::string("\xfa\x3e\x01x", 4));  // field 1007
  ASSERT_FALSE(unknown);
  EXPECT_THAT(unknown.error().message, HasSubstr("version"));
  state->roll_back();
  EXPECT_EQ(state->apply(2, "\xff\xff").error().code, Code::corruption);
  state->roll_back();
  EXPECT_EQ(state->applied_position().applied_index, 1);
}

TEST_F(StateApplyTest, ChangesNothingInAnEmptyCommit) {
  const ChangeSet changes = commit();
  EXPECT_THAT(changes.events, IsEmpty());
  EXPECT_EQ(changes.revision, revision());
}

TEST_F(StateApplyTest, LoadsReleasesInOrderOfTheirKeys) {
  for (const char* entry :
       {"prod/b/default/x.txt", "dev/z/default/x.txt", "prod/a/default/y.txt", "prod/a-b/default/x.txt"}) {
    run_ok(commands.publish(entry, "x", "text"));
  }
  std::vector<std::string> keys;
  for (const ReleasePtr& entry : releases())
    keys.push_back(entry->address_text);
  EXPECT_TRUE(std::ranges::is_sorted(keys));
  EXPECT_THAT(keys, SizeIs(4));
}

// Some hundred commands of all kinds, many of which are refused.
std::vector<std::string> random_log(unsigned seed) {
  std::mt19937 dice(seed);
  const auto pick = [&](int sides) { return static_cast<int>(dice() % static_cast<unsigned>(sides)); };
  const auto any_key = [&] {
    static constexpr const char* kEnvironments[] = {"dev", "prod", "nowhere"};
    return std::string(kEnvironments[pick(3)]) + "/app" + std::to_string(pick(3)) + "/default/" +
           std::to_string(pick(4)) + ".txt";
  };
  const auto any_user = [&] { return "user" + std::to_string(pick(3)); };
  TestCommandFactory commands;
  std::vector<std::string> log{commands.initialize_cluster().SerializeAsString()};
  for (const char* team : {"0", "1"})
    log.push_back(commands.put_team(team).SerializeAsString());
  std::vector<log::Command> created;
  for (int i = 0; i < 400; ++i) {
    log::Command command;
    switch (pick(16)) {
      case 0:
      case 1:
      case 2:
        command = commands.publish(any_key(), "content " + std::to_string(pick(5)), "text");
        break;
      case 3:
        command = commands.delete_config(any_key());
        break;
      case 4:
        command = commands.roll_back(any_key(), static_cast<ReleaseNumber>(pick(5)));
        break;
      case 5:
        command = commands.save_draft(any_key(), std::to_string(pick(2)), "text");
        break;
      case 6:
        command = commands.publish_draft(any_key(), std::to_string(pick(2)), "text");
        break;
      case 7:
        command = commands.discard_draft(any_key());
        break;
      case 8:
        command = commands.put_user(any_user(), "hash" + std::to_string(pick(4)));
        break;
      case 9:
        command = commands.change_grant(any_user(), "viewer", pick(2) == 0 ? "dev" : "", pick(2) == 0);
        break;
      case 10:
        command = commands.make_command();
        command.mutable_delete_user()->set_name(any_user());
        break;
      case 11:
        command = commands.put_user(any_user(), "");
        command.mutable_put_user()->set_disabled(pick(2) == 0);
        break;
      case 12:
        command = commands.make_command();
        command.mutable_revoke_token()->set_token_id("token" + std::to_string(i));
        command.mutable_revoke_token()->set_user(any_user());
        command.mutable_revoke_token()->set_expires_ms(command.time_ms() + pick(7'200'000));
        break;
      case 13:
        command = commands.make_command();
        for (int n = pick(4); n >= 0; --n)
          command.mutable_record_audit()->add_records()->set_outcome("permission_denied");
        break;
      case 14:
        command = commands.make_command();
        if (pick(3) == 0) {
          command.mutable_delete_application()->set_name("app" + std::to_string(pick(3)));
        } else {
          command.mutable_put_application()->set_name("app" + std::to_string(pick(3)));
          if (pick(2) == 0) command.mutable_put_application()->set_team(std::to_string(pick(3)));
        }
        break;
      default:
        command = created.empty() ? commands.delete_config(any_key())
                                  : created[static_cast<std::size_t>(pick(static_cast<int>(created.size())))];
        break;
    }
    command.set_time_ms(command.time_ms() + pick(3'600'000));
    if (command.has_publish_configs() && pick(4) == 0) {
      command.mutable_publish_configs()->mutable_configs(0)->mutable_expected()->set_revision(
          static_cast<Revision>(pick(40)));
    }
    created.push_back(command);
    log.push_back(command.SerializeAsString());
  }
  return log;
}

class Deterministic : public testing::TestWithParam<unsigned> {};

TEST_P(Deterministic, HasTheSameStateForTheSameLogInAnyBatches) {
  const auto log = random_log(GetParam());
  const TempDirectory directory;
  const StateOptions options{.idempotency_ttl = std::chrono::hours(1),
                             .max_idempotency_keys = 50,
                             .max_releases_per_config = 5,
                             .max_change_audit_records = 100,
                             .max_non_change_audit_records = 30,
                             .max_revoked_tokens_per_user = 2};
  const Path one_file = directory.path() / "one.db";
  const Path other_file = directory.path() / "other.db";
  auto one = State::open(one_file, options).value();
  auto other = State::open(other_file, options).value();
  std::mt19937 dice(GetParam() + 1);

  Revision last = 0;
  for (LogIndex index = 1; index <= log.size(); ++index) {
    const auto first = one->apply(index, log[index - 1]);
    const auto second = other->apply(index, log[index - 1]);
    ASSERT_TRUE(first && second);
    ASSERT_EQ(*first, *second) << "at " << index;
    ASSERT_TRUE(one->commit());
    const ChangeSet changes = one->take_changes();
    for (const ConfigChangeEvent& event : changes.events) {
      EXPECT_GT(event.revision, last);
      last = event.revision;
    }
    if (dice() % 10 == 0) ASSERT_TRUE(other->commit());
    if (dice() % 60 == 0) {  // simulates a restart, or a failure after which the log applies uncommitted commands again
      dice() % 2 == 0 ? other->roll_back() : other.reset();
      if (!other) other = State::open(other_file, options).value();
      for (LogIndex again = other->applied_position().applied_index + 1; again <= index; ++again)
        ASSERT_TRUE(other->apply(again, log[again - 1]));
    }
  }
  ASSERT_TRUE(other->commit());
  EXPECT_EQ(one->compute_checksum().value(), other->compute_checksum().value());
  EXPECT_EQ(one->applied_position().revision, other->applied_position().revision);

  auto third = State::open(directory.path() / "third.db", options).value();
  for (LogIndex index = 1; index < log.size(); ++index)
    ASSERT_TRUE(third->apply(index, log[index - 1]));
  ASSERT_TRUE(third->commit());
  EXPECT_NE(one->compute_checksum().value(), third->compute_checksum().value());
}

INSTANTIATE_TEST_SUITE_P(Seeds, Deterministic, testing::Values(1u, 2u, 3u));

}  // namespace
}  // namespace cc::state
