#include "store/state/changes/change_fixture.h"
#include "store/state/commands/freeze_codec.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// The environment requires one approval, and li has opened `change`.
class Reviews : public ChangeTest {
 protected:
  Reviews() {
    run_ok(set_policy(1));
    change = make(update("a: 2\n", 0));
  }
  log::Command update(const std::string& content, ChangeNumber number) {
    return put({{kTestConfigAddress, content}}, number);
  }
  log::Command publish_as(bool secret, const std::string& content) {
    log::Command command = in_emergency(commands.publish(kTestConfigAddress, content));
    command.mutable_publish_configs()->mutable_configs(0)->set_secret(secret);
    return command;
  }
  void delete_user(const std::string& name) {
    log::Command command = commands.make_command();
    command.mutable_delete_user()->set_name(name);
    run_ok(command);
  }
  std::vector<std::string> approvals() const { return read(change).edits.at(0).approvals; }

  ChangeNumber change = 0;
};

TEST_F(Reviews, AreRequiredByTheEnvironment) {
  EXPECT_EQ(refusal(commands.publish(kTestConfigAddress, "a: 2\n")), "review_required");
  EXPECT_EQ(refusal(publish(change)), "approvals_missing");
  EXPECT_EQ(refusal(review("li", change)), "author_cannot_approve");
  run_ok(review("zhang", change));
  run_ok(publish(change));
  EXPECT_EQ(served(kTestConfigAddress), "a: 2\n");
  EXPECT_EQ(find_release(kTestConfigAddress)->change_number, change);
  EXPECT_EQ(refusal(publish(change)), "change_in_wrong_state");
}

TEST_F(Reviews, EditOneApplication) {
  EXPECT_EQ(refusal(put({{kTestConfigAddress, "a: 2\n"}, {"prod/cart/default/a.yaml", "a: 2\n"}})),
            "change_spans_applications");
}

TEST_F(Reviews, LoseTheirApprovalsAndScheduleWhenTheContentChanges) {
  run_ok(review("zhang", change));
  run_ok(schedule("zhang", change));
  run_ok(update("a: 2\n", change));
  EXPECT_THAT(approvals(), ElementsAre("zhang"));
  EXPECT_EQ(queries.list_due_changes(from_unix_ms(kTestClockStartMs + 1'000'000)).value().size(), 1u);
  run_ok(update("a: 3\n", change));
  EXPECT_THAT(approvals(), IsEmpty());
  EXPECT_FALSE(read(change).is_pending());
}

TEST_F(Reviews, StaySentBackUntilTheContentChanges) {
  run_ok(review("zhang", change, "send_back"));
  run_ok(update("a: 2\n", change));
  EXPECT_EQ(refusal(review("zhang", change)), "change_sent_back");
  run_ok(update("a: 3\n", change));
  run_ok(review("zhang", change));
}

TEST_F(Reviews, MustBeUpdatedAfterAPublishOfTheirConfig) {
  run_ok(review("zhang", change));
  run_ok(publish_as(false, "a: 9\n"));
  EXPECT_EQ(refusal(publish(change)), "edit_outdated");
  EXPECT_EQ(read(change).next_actions.at(0).action, ChangeAction::update);
}

TEST_F(Reviews, OfAPipelineBecomePendingWithTheLastApproval) {
  run_ok(set_policy(2));
  log::Command run_of_pipeline = from_pipeline(update("a: 3\n", change));
  run_of_pipeline.mutable_put_change()->set_publish_when_approved(true);
  run_ok(run_of_pipeline);
  run_ok(review("zhang", change));
  EXPECT_FALSE(read(change).is_pending());
  run_ok(review("admin", change));
  EXPECT_EQ(read(change).publisher, "admin");
}

TEST_F(Reviews, LimitWhatOneOwnerHasOpen) {
  for (int i = 1; i < 200; ++i)
    ASSERT_EQ(apply(update("a: 2\n", 0)).code(), 0);
  EXPECT_EQ(refusal(update("a: 2\n", 0)), "too_many_open_changes");
  log::Command by_key = by("key:ck_1", update("a: 2\n", 0));
  by_key.set_quota_owner("li");
  EXPECT_EQ(refusal(by_key), "too_many_open_changes");
  run_ok(update("a: 3\n", change));
  run_ok(by("zhang", update("a: 2\n", 0)));
  run_ok(review("li", change, "close"));
  run_ok(update("a: 2\n", 0));
}

TEST_F(Reviews, CountOnlyWhileTheApproverMayPublish) {
  run_ok(review("zhang", change));
  run_ok(commands.change_grant("zhang", "publisher", "", true));
  EXPECT_THAT(approvals(), IsEmpty());
  EXPECT_THAT(read(change).ignored_approvals, ElementsAre("zhang"));
  EXPECT_EQ(refusal(publish(change)), "approvals_missing");
}

TEST_F(Reviews, OfASecretRequireAnApproverWhoCanSeeIt) {
  log::Command secret = update("a: 2\n", change);
  secret.mutable_put_change()->mutable_edits(0)->set_secret(true);
  run_ok(secret);
  EXPECT_EQ(refusal(review("zhang", change)), "approver_cannot_reveal");
  EXPECT_EQ(refusal(publish(change)), "approvals_of_secrets_missing");
  run_ok(review("admin", change));
  run_ok(publish(change));
}

TEST_F(Reviews, KeepSecretContentHiddenWhenTheConfigIsNoLongerSecret) {
  run_ok(publish_as(true, "a: 5\n"));
  run_ok(update("a: 6\n", change));
  run_ok(publish_as(false, "a: 7\n"));
  EXPECT_TRUE(read(change).edits.at(0).masked);
  run_ok(update("a: 8\n", change));
  EXPECT_FALSE(read(change).edits.at(0).masked);
}

TEST_F(Reviews, DoNotConfirmAGuessOfASecret) {
  run_ok(publish_as(true, "pin: 1\n"));
  const auto changes_revision = [&](const log::Command& command) {
    const Revision before = read(change).revision;
    run_ok(command);
    return read(change).revision != before;
  };
  for (const char* guess : {"pin: 4710\n", "pin: 4711\n"}) {
    run_ok(by("admin", update("pin: 4711\n", change)));
    EXPECT_TRUE(changes_revision(update(guess, change))) << guess;
  }
  EXPECT_FALSE(changes_revision(update("pin: 4711\n", change))) << "li wrote this content";
  log::Command revealed = by("admin", update("pin: 4711\n", change));
  revealed.add_revealed_configs(kTestConfigAddress);
  EXPECT_FALSE(changes_revision(revealed));
  EXPECT_TRUE(changes_revision(by("admin", update("pin: 4711\n", change)))) << "a permission alone leaves no record";
}

TEST_F(Reviews, DoNotPassToANewUserWithTheNameOfADeletedOne) {
  run_ok(review("zhang", change));
  run_ok(schedule("zhang", change));
  for (const char* user : {"zhang", "li"}) {
    delete_user(user);
    run_ok(commands.put_user(user));
    run_ok(commands.change_grant(user, "publisher"));
  }
  EXPECT_THAT(approvals(), IsEmpty());
  EXPECT_EQ(read(change).events.back().action, "unschedule");
  EXPECT_EQ(read(change).author, "deleted/li");
  EXPECT_EQ(read(change).edits.at(0).author, "deleted/li");
  run_ok(review("li", change));
}

TEST_F(Reviews, AreNotApprovedByAnotherUserOfTheAuthorsAccount) {
  const auto sign_on = [&](const std::string& name) {
    log::Command command = commands.put_user(name, "");
    command.mutable_put_user()->set_account("account 1");
    run_ok(command);
  };
  sign_on("mei");
  run_ok(by("mei", update("a: 3\n", change)));
  delete_user("mei");
  sign_on("mei.lin");
  run_ok(commands.change_grant("mei.lin", "publisher"));
  EXPECT_EQ(refusal(review("mei.lin", change)), "author_cannot_approve");
}

TEST_F(Reviews, RemainPossibleAfterManyComments) {
  for (int i = 0; i < 1000; ++i)
    ASSERT_EQ(apply(review("li", change, "comment")).code(), 0);
  EXPECT_EQ(refusal(review("li", change, "comment")), "too_many_comments");
  run_ok(review("zhang", change));
  run_ok(review("zhang", change, "send_back"));
}

TEST_F(Reviews, MoveCommentsOnlyByAComparisonWithTheirCurrentContent) {
  const Revision first = read(change).revision;
  log::Command comment = review("zhang", change, "comment");
  comment.mutable_review_change()->set_address(kTestConfigAddress);
  comment.mutable_review_change()->set_line(1);
  run_ok(comment);
  const auto move_to = [&](std::uint32_t line, const std::string& content) {
    log::Command command = update(content, change);
    command.mutable_put_change()->set_moved_from_revision(first);
    auto& moved = *command.mutable_put_change()->add_moved_comments();
    moved.set_id(2);
    moved.set_line(line);
    run_ok(command);
    return read(change).events.at(1);
  };
  EXPECT_EQ(move_to(2, "\na: 2\n").current_line, 2u);
  EXPECT_TRUE(move_to(3, "\n\na: 2\n").outdated);
}

TEST_F(Reviews, AreStillRequiredAfterARestartAndAnUndoneTransaction) {
  reopen();
  ASSERT_TRUE(state->apply(++index_, set_policy(0).SerializeAsString()));
  state->roll_back();
  --index_;
  EXPECT_EQ(refusal(commands.publish(kTestConfigAddress, "a: 2\n")), "review_required");
}

TEST_F(Reviews, DoNotLiftAFreezeWhichFollowsTheTimeOfTheCommand) {
  constexpr std::int64_t kStartMs = kTestClockStartMs + 1'000'000;
  log::Command freeze = set_policy(1);
  to_proto(FreezeWindow{.starts_at = from_unix_ms(kStartMs), .ends_at = from_unix_ms(kStartMs + 1000)},
           *freeze.mutable_put_environment()->add_add_freezes());
  run_ok(freeze);
  run_ok(review("zhang", change));
  EXPECT_EQ(refusal(schedule("zhang", change)), "environment_frozen");
  for (const std::int64_t time_ms : {kStartMs, kStartMs + 1000}) {
    log::Command command = publish(change);
    command.set_time_ms(time_ms);
    EXPECT_EQ(refusal(command), time_ms == kStartMs ? "environment_frozen" : "");
  }
}

}  // namespace
}  // namespace cc::state
