// li may publish, but cannot see secret contents. Results must not tell whether li has guessed one.
#include "model/encrypted_content.h"
#include "model/gray.h"
#include "store/state/change_requests/change_request_fixture.h"

namespace cc::state {
namespace {

class ComparedContents : public ChangeRequests {
 protected:
  // Begins the encryption of secret contents. Returns the prefix that they have from then on.
  std::string encrypt() {
    log::Command command = commands.make_command();
    command.mutable_put_keyring()->set_wrapped_keyring("keys");
    run_ok(command);
    return std::string(kEncryptedContentMagic);
  }
  // As the service sends it for a user who may see the contents.
  log::Command opened(log::Command command) {
    command.add_revealed_configs(std::string(kTestConfigAddress));
    return command;
  }
  log::Command publish_as_canary(const std::string& actor, const std::string& content) {
    log::Command command = publish(actor, content);
    command.mutable_publish_change_request()->mutable_gray()->set_name("canary");
    return command;
  }
};

TEST_F(ComparedContents, DoNotConfirmAGuessOfADraft) {
  run_ok(publish_as(true, "pin: 1\n"));
  log::Command save = commands.save_draft(kTestConfigAddress, "pin: 4711\n", find_release(kTestConfigAddress)->number);
  save.set_actor("admin");
  run_ok(save);
  const auto put_draft = [&](std::uint64_t number) {
    log::Command command = put("li", "pin: 4711\n", number);
    command.mutable_put_change_request()->mutable_items(0)->set_draft_revision(
        queries.get_draft(make_address(kTestConfigAddress)).value().revision);
    return command;
  };
  run_ok(put_draft(0));
  for (const char* guess : {"pin: 4710\n", "pin: 4711\n"}) {
    for (const log::Command& next : {put("li", guess, 1), put_draft(1)}) {
      const Revision before = request().revision;
      run_ok(next);
      EXPECT_GT(request().revision, before) << guess;
    }
  }
  const Revision now = request().revision;
  run_ok(put_draft(1));
  EXPECT_EQ(request().revision, now) << "the draft is the same";
  run_ok(put("li", "pin: 5\n", 1));
  const Revision own = request().revision;
  run_ok(put("li", "pin: 5\n", 1));
  run_ok(opened(put("admin", "pin: 5\n", 1)));
  EXPECT_EQ(request().revision, own) << "li knows the own content, and admin can see it";
  run_ok(put("admin", "pin: 5\n", 1));
  EXPECT_GT(request().revision, own) << "the permission alone leaves no record";
}

TEST_F(ComparedContents, DoNotConfirmAGuessOfAGrayRelease) {
  const std::string encrypted = encrypt();
  run_ok(require_approvals(0));
  run_ok(publish_as(true, encrypted + "1"));
  log::Command other = commands.make_command();
  other.set_actor("admin");
  log::PutGrayRelease& op = *other.mutable_put_gray_release();
  set_address(*op.mutable_address(), kTestConfigAddress);
  op.set_name("canary");
  log::PublishConfigs content;
  *op.mutable_content() = TestCommandFactory::add_config(content, kTestConfigAddress, encrypted + "4711");
  run_ok(other);
  run_ok(put("li", encrypted + "4711"));
  EXPECT_THAT(run(publish_as_canary("li", encrypted + "4711")), IsRejected(Code::conflict)) << "as for a wrong guess";
  run_ok(opened(publish_as_canary("admin", encrypted + "4711")));
}

TEST_F(ComparedContents, DoNotConfirmAGuessByARollback) {
  const std::string encrypted = encrypt();
  run_ok(require_approvals(0));
  run_ok(publish_as(true, encrypted + "4711"));
  log::Command back = commands.roll_back(kTestConfigAddress, find_release(kTestConfigAddress)->number);
  back.set_actor("li");
  run_ok(publish_as(true, encrypted + "2"));
  log::Command guess = commands.make_command();
  guess.set_actor("li");
  log::PutGrayRelease& op = *guess.mutable_put_gray_release();
  set_address(*op.mutable_address(), kTestConfigAddress);
  op.set_name("canary");
  log::PublishConfigs content;
  *op.mutable_content() = TestCommandFactory::add_config(content, kTestConfigAddress, encrypted + "4711");
  run_ok(guess);
  run_ok(back);
  const ReleasePtr now = find_release(kTestConfigAddress);
  EXPECT_EQ(now->gray_releases->published_content(), now->revision) << "instances are notified as for another content";
}

TEST_F(ComparedContents, DoNotConfirmAGuessOfAFormerContent) {
  const std::string encrypted = encrypt();
  run_ok(require_approvals(0));
  run_ok(publish_as(true, encrypted + "1"));
  run_ok(put("admin", encrypted + "4711"));
  run_ok(publish_as_canary("admin", encrypted + "4711"));
  run_ok(put("li", encrypted + "4711", 1));
  run_ok(publish("li", encrypted + "4711"));
  EXPECT_THAT(audit_records({.action = "gray.promote"}), testing::IsEmpty());
  EXPECT_EQ(audit_records({.action = "gray.abandon"}).size(), 1u) << "as for another content";
}

}  // namespace
}  // namespace cc::state
