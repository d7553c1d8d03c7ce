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
    log::Command command = commands.make();
    auto& what = *command.mutable_promote_configs();
    for (const std::string& key : keys) {
      auto& one = *what.add_configs();
      *one.mutable_draft() = commands.save_draft(key, content).save_draft();
      one.set_from("staging/shop/default/application.yaml");
      one.set_from_version(7);
    }
    return command;
  }
  log::Command keys_of(const std::string& application, const std::vector<std::string>& patterns) {
    log::Command command = commands.make();
    command.mutable_put_environment_keys()->set_application(application);
    for (const std::string& pattern : patterns)
      command.mutable_put_environment_keys()->add_patterns(pattern);
    return command;
  }
};

TEST_F(PromotedDrafts, AreSavedInOneRevisionWithTheirSource) {
  const Revision before = revision();
  const log::Outcome outcome = done(promote({kKey, kOther}));
  EXPECT_EQ(outcome.revision(), before + 1);
  ASSERT_EQ(outcome.published_size(), 2);
  EXPECT_EQ(queries.draft(key(kKey)).value().content, "a: 1\n");
  EXPECT_EQ(queries.draft(key(kOther)).value().revision, before + 1);
  const auto records = audit({.action = "draft.promote"});
  ASSERT_THAT(records, SizeIs(2));
  EXPECT_EQ(records[1].target, kKey);
  EXPECT_THAT(records[1].after, HasSubstr(R"("from":"staging/shop/default/application.yaml","from_version":7)"));
}

TEST_F(PromotedDrafts, AreSavedCompletelyOrNotAtAll) {
  log::Command theirs = commands.save_draft(kOther, "b: 1\n");
  theirs.set_actor("lin");
  done(theirs);
  log::Command command = promote({kKey, kOther});
  for (auto& one : *command.mutable_promote_configs()->mutable_configs())
    one.mutable_draft()->set_only_own(true);
  EXPECT_THAT(run(command), IsRefused(Code::conflict));
  EXPECT_EQ(queries.draft(key(kKey)).error().code, Code::not_found);
  EXPECT_THAT(run(promote({kKey, kKey})), IsRefused(Code::invalid_argument));
  EXPECT_THAT(run(promote({kKey, "pord/shop/default/a.yaml"})), IsRefused(Code::not_found));
}

TEST_F(PromotedDrafts, ReturnTheFirstResultForARepeatedRequest) {
  log::Command command = promote({kKey});
  command.set_idempotency_key("once");
  const Revision first = done(command).revision();
  log::Command again = promote({kKey}, "a: 2\n");
  again.set_idempotency_key("once");
  const log::Outcome outcome = done(again);
  EXPECT_TRUE(outcome.repeated_request());
  EXPECT_EQ(outcome.revision(), first);
  EXPECT_EQ(queries.draft(key(kKey)).value().content, "a: 1\n");
}

TEST_F(PromotedDrafts, MakeTheirConfigSecretIfTheSourceIsSecret) {
  log::Command command = promote({kKey});
  command.mutable_promote_configs()->mutable_configs(0)->set_secret(true);
  done(command);
  EXPECT_TRUE(queries.draft(key(kKey)).value().secret);
  EXPECT_THAT(audit({.action = "draft.promote"}).front().after, Not(HasSubstr("md5")));
  done(commands.save_draft(kKey, "a: 2\n"));
  EXPECT_TRUE(queries.draft(key(kKey)).value().secret) << "also after another user edits it";
  done(commands.publish_draft(kKey, "a: 2\n"));
  EXPECT_TRUE(release(kKey)->secret);
}

TEST_F(PromotedDrafts, KeepEnvironmentSpecificKeysByApplication) {
  EXPECT_THAT(queries.environment_keys().value(), IsEmpty());
  done(keys_of("", {"*.url", "*.password"}));
  EXPECT_THAT(run(keys_of("shop", {"*.region"})), IsRefused(Code::not_found));
  done(commands.publish(kKey, "a: 1\n"));
  done(keys_of("shop", {"*.region"}));
  const auto all = queries.environment_keys().value();
  ASSERT_THAT(all, SizeIs(2));
  EXPECT_EQ(all[0].application, "");
  EXPECT_THAT(all[0].patterns, ElementsAre("*.url", "*.password"));
  EXPECT_THAT(all[1].patterns, ElementsAre("*.region"));

  const Revision before = revision();
  done(keys_of("shop", {"*.region"}));
  EXPECT_EQ(revision(), before) << "nothing has changed";
  done(keys_of("", {}));
  EXPECT_THAT(queries.environment_keys().value().front().patterns, IsEmpty());
  log::Command reset = commands.make();
  reset.mutable_put_environment_keys()->set_reset(true);
  done(reset);
  EXPECT_THAT(queries.environment_keys().value(), SizeIs(1));
  done(commands.remove(kKey));
  log::Command gone = commands.make();
  gone.mutable_delete_application()->set_name("shop");
  done(gone);
  EXPECT_THAT(queries.environment_keys().value(), IsEmpty());
}

}  // namespace
}  // namespace cc::state
