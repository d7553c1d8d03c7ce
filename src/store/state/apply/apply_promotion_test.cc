#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class PromotedDrafts : public StateTest {
 protected:
  log::Command promote(const std::vector<std::string>& keys, const std::string& content = "a: 1\n") {
    log::Command command = commands.make_command();
    auto& op = *command.mutable_promote_configs();
    for (const std::string& address : keys) {
      auto& item = *op.add_configs();
      *item.mutable_draft() = commands.save_draft(address, content).save_draft();
      item.set_source_address("staging/shop/default/application.yaml");
      item.set_source_release(7);
    }
    return command;
  }
  log::Command put_environment_keys(const std::string& application, const std::vector<std::string>& patterns) {
    log::Command command = commands.make_command();
    command.mutable_put_environment_keys()->set_application(application);
    for (const std::string& pattern : patterns)
      command.mutable_put_environment_keys()->add_patterns(pattern);
    return command;
  }
};

TEST_F(PromotedDrafts, AreSavedInOneRevisionWithTheirSource) {
  const Revision before = revision();
  const log::Outcome outcome = run_ok(promote({kTestConfigAddress, kOtherTestConfigAddress}));
  EXPECT_EQ(outcome.revision(), before + 1);
  ASSERT_EQ(outcome.published_size(), 2);
  EXPECT_EQ(queries.get_draft(make_address(kTestConfigAddress)).value().content, "a: 1\n");
  EXPECT_EQ(queries.get_draft(make_address(kOtherTestConfigAddress)).value().revision, before + 1);
  const auto records = audit_records({.action = "draft.promote"});
  ASSERT_THAT(records, SizeIs(2));
  EXPECT_EQ(records[1].target, kTestConfigAddress);
  EXPECT_THAT(records[1].after_json, HasSubstr(R"("from":"staging/shop/default/application.yaml","from_version":7)"));
}

class PromotionBases : public PromotedDrafts {
 protected:
  static constexpr auto kSource = "staging/shop/default/application.yaml";

  PromotionBases() { run_ok(commands.publish(kTestConfigAddress, "a: 0\n")); }

  static std::string content_of(ReleaseNumber source_release) { return fmt::format("a: {}\n", source_release); }
  void save(ReleaseNumber source_release, const std::string& selected_key = "") {
    log::Command command = promote({kTestConfigAddress}, content_of(source_release));
    log::PromoteConfigs& op = *command.mutable_promote_configs();
    op.mutable_configs(0)->set_source_release(source_release);
    op.mutable_configs(0)->mutable_draft()->set_base_release(latest());
    op.mutable_configs(0)->set_extends_draft(!selected_key.empty());
    if (!selected_key.empty()) op.add_selected_keys(selected_key);
    run_ok(command);
  }
  void publish(ReleaseNumber source_release) {
    run_ok(commands.publish_draft(kTestConfigAddress, content_of(source_release)));
  }
  ReleaseNumber latest() {
    return queries.list_releases(make_address(kTestConfigAddress), {.limit = 1, .cursor = {}})->items.front().number;
  }
  std::vector<ReleaseNumber> bases(const std::string& source = kSource) {
    std::vector<ReleaseNumber> releases;
    for (const PromotionBase& base : queries.list_promotion_bases(source, kTestConfigAddress, latest()).value())
      releases.push_back(base.source_release);
    return releases;
  }
};

TEST_F(PromotionBases, MoveWhenTheDraftIsPublishedAlsoAfterAnEdit) {
  save(7);
  EXPECT_THAT(bases(), IsEmpty());
  run_ok(commands.save_draft(kTestConfigAddress, content_of(70)));
  publish(70);
  EXPECT_THAT(bases(), ElementsAre(7));
  EXPECT_THAT(bases("dev/shop/default/application.yaml"), IsEmpty());
}

TEST_F(PromotionBases, StayWhenTheDraftIsDiscarded) {
  save(7);
  run_ok(commands.discard_draft(kTestConfigAddress));
  run_ok(commands.save_draft(kTestConfigAddress, content_of(7)));
  publish(7);
  EXPECT_THAT(bases(), IsEmpty());
}

TEST_F(PromotionBases, FollowRollbacksAndEndWithADeletion) {
  for (const ReleaseNumber release : {7, 8}) {
    save(release);
    publish(release);
  }
  run_ok(commands.roll_back(kTestConfigAddress, 2));
  run_ok(commands.publish(kTestConfigAddress, "by: hand\n"));
  EXPECT_THAT(bases(), ElementsAre(7));
  run_ok(commands.roll_back(kTestConfigAddress, 3));
  EXPECT_THAT(bases(), ElementsAre(8));
  run_ok(commands.delete_config(kTestConfigAddress));
  run_ok(commands.publish(kTestConfigAddress, "new: 1\n"));
  EXPECT_THAT(bases(), IsEmpty());
  run_ok(commands.roll_back(kTestConfigAddress, 2));
  EXPECT_THAT(bases(), ElementsAre(7));
}

TEST_F(PromotionBases, ListSelectedKeysAfterTheWholeConfig) {
  save(6);
  save(7);
  save(8, "a");
  publish(8);
  EXPECT_THAT(bases(), ElementsAre(7, 8));
  save(9);
  publish(9);
  EXPECT_THAT(bases(), ElementsAre(9));
}

TEST_F(PromotionBases, AreAtFirstAReleaseThatBothConfigsHad) {
  for (const char* content : {"a: -1\n", "a: 0\n", "a: 1\n"})
    run_ok(commands.publish(kSource, content));
  run_ok(commands.publish(kTestConfigAddress, "by: hand\n"));
  EXPECT_THAT(bases(), ElementsAre(2));
}

TEST_F(PromotedDrafts, AreSavedCompletelyOrNotAtAll) {
  log::Command other_draft = commands.save_draft(kOtherTestConfigAddress, "b: 1\n");
  other_draft.set_actor("lin");
  run_ok(other_draft);
  log::Command command = promote({kTestConfigAddress, kOtherTestConfigAddress});
  for (auto& item : *command.mutable_promote_configs()->mutable_configs())
    item.mutable_draft()->set_require_own_draft(true);
  EXPECT_THAT(run(command), IsRejected(Code::conflict));
  EXPECT_EQ(queries.get_draft(make_address(kTestConfigAddress)).error().code, Code::not_found);
  EXPECT_THAT(run(promote({kTestConfigAddress, kTestConfigAddress})), IsRejected(Code::invalid_argument));
  EXPECT_THAT(run(promote({kTestConfigAddress, "pord/shop/default/a.yaml"})), IsRejected(Code::not_found));
}

TEST_F(PromotedDrafts, ReturnTheFirstResultForARepeatedRequest) {
  log::Command command = promote({kTestConfigAddress});
  command.set_idempotency_key("once");
  const Revision first = run_ok(command).revision();
  log::Command again = promote({kTestConfigAddress}, "a: 2\n");
  again.set_idempotency_key("once");
  const log::Outcome outcome = run_ok(again);
  EXPECT_TRUE(outcome.is_duplicate());
  EXPECT_EQ(outcome.revision(), first);
  EXPECT_EQ(queries.get_draft(make_address(kTestConfigAddress)).value().content, "a: 1\n");
}

TEST_F(PromotedDrafts, MakeTheirConfigSecretIfTheSourceIsSecret) {
  log::Command command = promote({kTestConfigAddress});
  command.mutable_promote_configs()->mutable_configs(0)->set_secret(true);
  run_ok(command);
  EXPECT_TRUE(queries.get_draft(make_address(kTestConfigAddress)).value().secret);
  EXPECT_THAT(audit_records({.action = "draft.promote"}).front().after_json, Not(HasSubstr("md5")));
  run_ok(commands.save_draft(kTestConfigAddress, "a: 2\n"));
  EXPECT_TRUE(queries.get_draft(make_address(kTestConfigAddress)).value().secret) << "also after another user edits it";
  run_ok(commands.publish_draft(kTestConfigAddress, "a: 2\n"));
  EXPECT_TRUE(find_release(kTestConfigAddress)->is_secret);
}

TEST_F(PromotedDrafts, KeepEnvironmentSpecificKeysByApplication) {
  EXPECT_THAT(queries.list_environment_key_patterns().value(), IsEmpty());
  run_ok(put_environment_keys("", {"*.url", "*.password"}));
  EXPECT_THAT(run(put_environment_keys("shop", {"*.region"})), IsRejected(Code::not_found));
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(put_environment_keys("shop", {"*.region"}));
  const auto all = queries.list_environment_key_patterns().value();
  ASSERT_THAT(all, SizeIs(2));
  EXPECT_EQ(all[0].application, "");
  EXPECT_THAT(all[0].patterns, ElementsAre("*.url", "*.password"));
  EXPECT_THAT(all[1].patterns, ElementsAre("*.region"));

  const Revision before = revision();
  run_ok(put_environment_keys("shop", {"*.region"}));
  EXPECT_EQ(revision(), before) << "nothing has changed";
  run_ok(put_environment_keys("", {}));
  EXPECT_THAT(queries.list_environment_key_patterns().value().front().patterns, IsEmpty());
  log::Command reset = commands.make_command();
  reset.mutable_put_environment_keys()->set_reset(true);
  run_ok(reset);
  EXPECT_THAT(queries.list_environment_key_patterns().value(), SizeIs(1));
  run_ok(commands.delete_config(kTestConfigAddress));
  log::Command gone = commands.make_command();
  gone.mutable_delete_application()->set_name("shop");
  run_ok(gone);
  EXPECT_THAT(queries.list_environment_key_patterns().value(), IsEmpty());
}

}  // namespace
}  // namespace cc::state
