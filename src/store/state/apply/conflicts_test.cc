// Tests that changes of other users are not overwritten: the conflict shows the newer change.
#include "base/test_errors.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::SizeIs;

class Conflicts : public StateTest {
 protected:
  static log::Command by(log::Command command, const std::string& actor) {
    command.set_actor(actor);
    return command;
  }
  // The commands that the service proposes.
  log::Command save(const std::string& actor, const std::string& content, std::optional<ReleaseNumber> base = {}) {
    log::Command command = by(commands.save_draft(kTestConfigAddress, content), actor);
    command.mutable_save_draft()->set_require_own_draft(true);
    command.mutable_save_draft()->set_base_release(
        base.value_or(find_release(kTestConfigAddress) ? find_release(kTestConfigAddress)->number : 0));
    return command;
  }
  log::Command publish_draft(const std::string& content) {
    log::Command command = commands.publish_draft(kTestConfigAddress, content);
    command.mutable_publish_configs()->set_skip_unchanged(true);
    command.mutable_publish_configs()->mutable_configs(0)->set_require_current_base(true);
    return command;
  }
  log::Command hotfix() {
    log::Command command = by(commands.publish(kTestConfigAddress, "a: hotfix\n"), "li");
    command.mutable_publish_configs()->set_comment("ticket 7");
    return command;
  }
  std::string refusal(const log::Command& command) {
    const log::Outcome outcome = run(command);
    EXPECT_THAT(outcome, IsRejected(Code::conflict));
    return error_message(outcome) + outcome.details();
  }
};

TEST_F(Conflicts, RejectADraftBasedOnAnOlderRelease) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(save("wang", "a: 2\n"));
  run_ok(hotfix());
  EXPECT_THAT(refusal(publish_draft("a: 2\n")), AllOf(HasReason("draft_base_version", {{"version", 1}}),
                                                      HasReason("change_published", {{"author", "li"}, {"version", 2}}),
                                                      HasSubstr("ticket 7"), HasSubstr("\"base_release\":1")));
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: hotfix\n");
  EXPECT_TRUE(queries.get_draft(make_address(kTestConfigAddress)));
}

TEST_F(Conflicts, UpdateTheBaseVersionWhenADraftIsSavedAgain) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(save("wang", "a: 2\n"));
  run_ok(hotfix());
  run_ok(save("wang", "a: 3\n"));
  EXPECT_EQ(run_ok(publish_draft("a: 3\n")).published(0).release_number(), 3);
}

TEST_F(Conflicts, AcceptTheBaseVersionOfAnEditor) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(hotfix());
  run_ok(save("wang", "a: 2\n", 1));
  refusal(publish_draft("a: 2\n"));
  EXPECT_THAT(run(save("wang", "a: 2\n", 9)), IsRejected(Code::invalid_argument));
}

TEST_F(Conflicts, RejectADraftAfterADeletionOrForANewConfig) {
  run_ok(save("wang", "a: 2\n"));
  run_ok(hotfix());
  EXPECT_THAT(refusal(publish_draft("a: 2\n")), HasReason("draft_base_none"));
  run_ok(save("wang", "a: 3\n"));
  run_ok(by(commands.delete_config(kTestConfigAddress), "li"));
  EXPECT_THAT(refusal(publish_draft("a: 3\n")), HasReason("change_deleted", {{"author", "li"}}));
}

TEST_F(Conflicts, AcceptAnOutdatedDraftIfTheAuthorHasSeenTheLatestRelease) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(save("wang", "a: 2\n"));
  const Revision seen = run_ok(hotfix()).revision();
  auto command = publish_draft("a: 2\n");
  command.mutable_publish_configs()->mutable_configs(0)->mutable_expected()->set_revision(seen);
  run_ok(command);
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 2\n");
}

TEST_F(Conflicts, KeepTheDraftOfAnotherUser) {
  run_ok(save("li", "a: theirs\n"));
  EXPECT_THAT(refusal(save("wang", "a: mine\n")), HasReason("draft_changed", {{"author", "li"}}));
  auto discard = commands.discard_draft(kTestConfigAddress);
  discard.mutable_discard_draft()->set_require_own_draft(true);
  refusal(discard);
  EXPECT_EQ(queries.get_draft(make_address(kTestConfigAddress)).value().content, "a: theirs\n");

  auto after_looking = save("wang", "a: both\n");
  after_looking.mutable_save_draft()->mutable_expected()->set_revision(
      queries.get_draft(make_address(kTestConfigAddress))->revision);
  run_ok(after_looking);
  run_ok(save("wang", "a: mine now\n"));
}

TEST_F(Conflicts, DeleteADraftEqualToThePublishedContentWithoutANewRelease) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(save("wang", "a: 1\n"));
  apply(publish_draft("a: 1\n"));
  EXPECT_THAT(commit().events, SizeIs(0));
  EXPECT_EQ(find_release(kTestConfigAddress)->number, 1);
  EXPECT_FALSE(queries.get_draft(make_address(kTestConfigAddress)));
}

TEST_F(Conflicts, RecordThePreviousVersionOfEachConfigInARevision) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(commands.publish(kOtherTestConfigAddress, "b: 1\n"));
  run_ok(commands.delete_config(kOtherTestConfigAddress));
  auto import = commands.publish(kTestConfigAddress, "a: 2\n");
  commands.add_config(*import.mutable_publish_configs(), kOtherTestConfigAddress, "b: 2\n");
  const Revision imported = run_ok(import).revision();
  run_ok(commands.publish(kTestConfigAddress, "a: 3\n"));

  const auto changes = queries.list_changes_in_revision(imported).value();
  ASSERT_THAT(changes, SizeIs(2));
  EXPECT_EQ(changes[0].release.address_text, kTestConfigAddress);
  EXPECT_EQ(changes[0].previous_release_number, 1);
  EXPECT_EQ(changes[1].release.address_text, kOtherTestConfigAddress);
  EXPECT_EQ(changes[1].previous_release_number, 0);
  EXPECT_THAT(queries.list_changes_in_revision(imported + 1).value(), SizeIs(1));
  EXPECT_THAT(queries.list_changes_in_revision(imported + 2).value(), SizeIs(0));
  EXPECT_THAT(queries.list_changes_in_revision(0).value(), SizeIs(0));
}

}  // namespace
}  // namespace cc::state
