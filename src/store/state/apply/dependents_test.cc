#include <string>
#include <vector>

#include "model/encrypted_content.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// The administrator li has two access keys and two subscriptions, and has approved and scheduled a change of zhang.
class Dependents : public StateTest {
 protected:
  Dependents() {
    for (const char* user : {"li", "zhang"}) {
      run_ok(commands.put_user(user));
      run_ok(commands.change_grant(user, "publisher"));
    }
    run_ok(commands.change_grant("zhang", "admin"));
    run_ok(commands.change_grant("li", "admin"));
    run_ok(create_key("ck_app", ""));
    run_ok(create_key("ck_ci", "publisher"));
    run_ok(subscribe("li", "chat", "slack"));
    run_ok(subscribe("li", "refresh", "spring-refresh"));
    log::Command open = commands.open_change(kTestConfigAddress, "a: 2\n");
    open.set_actor("zhang");
    run_ok(open);
    log::Command approval = commands.review_change(1, "approve");
    approval.set_actor("li");
    approval.mutable_review_change()->set_revision(change().revision);
    run_ok(approval);
    run_ok(schedule_by("li"));
  }
  ChangeDetails change() const { return queries.get_change(1, {}).value(); }
  log::Command schedule_by(const std::string& actor) {
    log::Command command = commands.make_command();
    command.set_actor(actor);
    log::ScheduleChange& op = *command.mutable_schedule_change();
    op.set_number(1);
    op.set_revision(change().revision);
    op.set_at_ms(kTestClockStartMs + 1'000'000);
    return command;
  }
  log::Command create_key(const std::string& id, const std::string& role) {
    log::Command command = commands.make_command();
    command.set_actor("li");
    auto& op = *command.mutable_create_access_key();
    op.set_id(id);
    op.set_secret_hash("hash of " + id);
    op.add_applications("shop");
    op.set_role(role);
    return command;
  }
  log::Command subscribe(const std::string& actor, const std::string& name, const std::string& form, Revision after = 0,
                         const std::string& address = "address") {
    log::Command command = commands.make_command();
    command.set_actor(actor);
    auto& op = *command.mutable_put_subscription();
    op.set_name(name);
    op.set_events("publish");
    op.set_receiver_type(form);
    op.set_language("en");
    op.set_url(std::string(kEncryptedContentMagic) + address);
    op.set_expected_revision(after);
    return command;
  }
  log::Command set_disabled(const std::string& name, bool disabled) {
    log::Command command = commands.put_user(name, "");
    command.mutable_put_user()->set_disabled(disabled);
    return command;
  }
  std::vector<std::string> dependents_after(const log::Command& command) {
    log::Outcome checked;
    EXPECT_TRUE(checked.ParseFromString(queries.dry_run_command(command.SerializeAsString()).value()));
    std::vector<std::string> lines = format_dependents(run_ok(command));
    EXPECT_EQ(format_dependents(checked), lines) << "a dry run lists the same";
    return lines;
  }
  static std::vector<std::string> format_dependents(const log::Outcome& outcome) {
    std::vector<std::string> lines;
    for (const log::Dependent& item : outcome.dependents())
      lines.push_back(item.kind() + " " + item.name() + " (" + item.scope() + ") " + item.effect());
    return lines;
  }
  AccessKey application_key() { return state->read_identity_data().value().access_keys.at(0); }
  AccessKey pipeline_key() { return state->read_identity_data().value().access_keys.at(1); }
  Subscription chat() const { return queries.list_subscriptions().value().at(0); }
};

TEST_F(Dependents, PauseWhileTheirUserIsDisabled) {
  const Revision before = chat().revision;
  EXPECT_THAT(dependents_after(set_disabled("li", true)),
              ElementsAre("sessions li () ended", "access_key ck_app (*/shop) kept", "access_key ck_ci (*/shop) paused",
                          "subscription chat (*/*) paused", "subscription refresh (*/*) kept",
                          "scheduled_publish 1 (prod/shop) ended", "approval 1 (prod/shop) paused"));
  EXPECT_FALSE(application_key().paused);
  EXPECT_TRUE(pipeline_key().paused);
  EXPECT_TRUE(chat().paused);
  EXPECT_GT(chat().revision, before) << "the leader must read it again";
  EXPECT_THAT(change().edits.at(0).approvals, IsEmpty());

  EXPECT_THAT(dependents_after(set_disabled("li", false)), IsEmpty());
  EXPECT_FALSE(pipeline_key().paused);
  EXPECT_FALSE(chat().paused);
  EXPECT_THAT(change().edits.at(0).approvals, ElementsAre("li"));
  EXPECT_FALSE(change().publish_at);
}

TEST_F(Dependents, EndWithADeletedUserUnlessApplicationsNeedThem) {
  log::Command deletion = commands.make_command();
  deletion.mutable_delete_user()->set_name("li");
  EXPECT_THAT(dependents_after(deletion),
              ElementsAre("sessions li () ended", "access_key ck_app (*/shop) kept", "access_key ck_ci (*/shop) ended",
                          "subscription chat (*/*) paused", "subscription refresh (*/*) kept",
                          "scheduled_publish 1 (prod/shop) ended", "approval 1 (prod/shop) ended"));
  run_ok(commands.put_user("li"));
  EXPECT_FALSE(application_key().revoked);
  EXPECT_TRUE(pipeline_key().revoked);
  EXPECT_TRUE(chat().paused) << "a new user with the same name does not resume it";
  run_ok(subscribe("zhang", "chat", "slack", chat().revision));
  EXPECT_FALSE(chat().paused);
}

TEST_F(Dependents, DelegatedKeyNeedsEachPermissionOfItsCreator) {
  run_ok(commands.put_user("sun"));
  for (const char* role : {"viewer", "secrets", "keys"})
    run_ok(commands.change_grant("sun", role));
  log::Command command = create_key("ck_sun", "");
  command.set_actor("sun");
  command.mutable_create_access_key()->set_delegated(true);
  run_ok(command);
  const auto key = [&] { return state->read_identity_data().value().access_keys.at(2); };
  for (const char* role : {"viewer", "secrets", "keys"}) {
    EXPECT_FALSE(key().paused) << role;
    EXPECT_THAT(dependents_after(commands.change_grant("sun", role, "", true)),
                ElementsAre("access_key ck_sun (*/shop) paused"));
    EXPECT_TRUE(key().paused) << role;
    run_ok(commands.change_grant("sun", role));
  }
  run_ok(commands.change_grant("sun", "secrets", "", true));
  EXPECT_THAT(dependents_after(commands.change_grant("sun", "keys", "", true)), IsEmpty()) << "it is paused already";
  log::Command deletion = commands.make_command();
  deletion.mutable_delete_user()->set_name("sun");
  run_ok(deletion);
  EXPECT_TRUE(key().revoked);
}

TEST_F(Dependents, PauseWhileTheirUserLacksTheRole) {
  run_ok(commands.change_grant("li", "admin", "prod"));
  const Revision before = chat().revision;
  EXPECT_THAT(dependents_after(commands.change_grant("li", "admin", "", true)),
              ElementsAre("access_key ck_app (*/shop) kept", "access_key ck_ci (*/shop) paused",
                          "subscription chat (*/*) paused", "subscription refresh (*/*) kept"));
  EXPECT_FALSE(application_key().paused);
  EXPECT_TRUE(pipeline_key().paused);
  EXPECT_TRUE(chat().paused);
  EXPECT_GT(chat().revision, before) << "the leader must read it again";
  EXPECT_THAT(dependents_after(commands.change_grant("li", "admin", "prod", true)), IsEmpty())
      << "li is still a publisher";
  EXPECT_THAT(dependents_after(commands.change_grant("li", "publisher", "", true)),
              ElementsAre("scheduled_publish 1 (prod/shop) paused", "approval 1 (prod/shop) paused"));

  run_ok(commands.change_grant("li", "admin"));
  EXPECT_FALSE(pipeline_key().paused);
  EXPECT_FALSE(chat().paused);
  EXPECT_TRUE(change().publish_at);
}

TEST_F(Dependents, PauseWhenTheirApplicationLeavesTheTeam) {
  const auto move_to = [&](const std::string& team) {
    run_ok(commands.put_team(team));
    log::Command command = commands.make_command();
    command.mutable_put_application()->set_name("shop");
    command.mutable_put_application()->set_team(team);
    run_ok(command);
  };
  move_to("sales");
  log::Command grant = commands.change_grant("li", "admin");
  grant.mutable_change_grant()->mutable_scope()->set_team("sales");
  run_ok(grant);
  log::Command narrowed = subscribe("li", "chat", "slack", chat().revision);
  narrowed.mutable_put_subscription()->set_application("shop");
  run_ok(narrowed);
  run_ok(commands.change_grant("li", "admin", "", true));
  EXPECT_FALSE(pipeline_key().paused);
  EXPECT_FALSE(chat().paused);
  const Revision before = chat().revision;
  move_to("finance");
  EXPECT_TRUE(pipeline_key().paused);
  EXPECT_TRUE(chat().paused);
  EXPECT_GT(chat().revision, before);
}

TEST_F(Dependents, IncludeASubscriptionWhoseAddressTheUserHasChanged) {
  run_ok(subscribe("zhang", "chat", "slack", chat().revision, "another address"));
  EXPECT_THAT(dependents_after(set_disabled("zhang", true)),
              ElementsAre("sessions zhang () ended", "subscription chat (*/*) paused"));
}

TEST_F(Dependents, EndWithARevokedKey) {
  run_ok(schedule_by("key:ck_ci"));
  log::Command revocation = commands.make_command();
  revocation.mutable_revoke_access_key()->set_id("ck_ci");
  EXPECT_THAT(dependents_after(revocation),
              ElementsAre("sessions ck_ci () ended", "scheduled_publish 1 (prod/shop) ended"));
  EXPECT_FALSE(change().publish_at);
}

}  // namespace
}  // namespace cc::state
