// A commit that publishes and deletes configs, depends on values that were read, and stores flags.
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class ApplyTransaction : public StateTest {
 protected:
  ApplyTransaction() {
    run_ok(commands.publish("dev/shop/default/a", "1", "text"));
    run_ok(commands.publish("dev/shop/default/b", "1", "text"));
  }
  static void remove_in(log::PublishConfigs& op, const std::string& address) {
    log::PublishConfigs::Item& item = *op.add_configs();
    set_address(*item.mutable_address(), address);
    item.set_remove(true);
  }
  log::Command after_reading(const std::string& text, bool prefix, Revision at) {
    log::Command command = commands.publish("dev/shop/default/c", "1", "text");
    auto& read = *command.mutable_publish_configs()->add_read_conditions();
    read.set_address(text);
    read.set_is_prefix(prefix);
    read.set_revision(at);
    return command;
  }
};

TEST_F(ApplyTransaction, PublishesAndDeletesInOneRevision) {
  log::Command command = commands.publish("dev/shop/default/c", "1", "text");
  remove_in(*command.mutable_publish_configs(), "dev/shop/default/a");
  remove_in(*command.mutable_publish_configs(), "none/never/was/there");
  const log::Outcome outcome = run_ok(command);
  EXPECT_EQ(outcome.published_size(), 2);
  EXPECT_TRUE(find_release("dev/shop/default/a")->deleted);
  EXPECT_EQ(find_release("dev/shop/default/a")->revision, find_release("dev/shop/default/c")->revision);
  EXPECT_EQ(audit_records()[0].action, "config.delete");
  EXPECT_EQ(audit_records()[1].action, "config.publish");
}

TEST_F(ApplyTransaction, RejectsChangesBasedOnAnOlderRead) {
  const Revision before = revision();
  run_ok(commands.publish("dev/shop/default/b", "2", "text"));
  EXPECT_THAT(run(after_reading("dev/shop/default/b", false, before)), IsRejected(Code::conflict));
  EXPECT_THAT(run(after_reading("dev/shop/", true, before)), IsRejected(Code::conflict));
  EXPECT_EQ(find_release("dev/shop/default/c"), nullptr);
  run_ok(after_reading("dev/shop/default/a", false, before));
  run_ok(after_reading("dev/shops/", true, before));
  run_ok(after_reading("dev/shop/", true, revision()));
  run_ok(commands.delete_config("dev/shop/default/b"));
  EXPECT_THAT(run(after_reading("dev/shop/default/b", false, revision() - 1)), IsRejected(Code::conflict));
}

TEST_F(ApplyTransaction, RefusesAPipelineIfPeopleHaveActedSinceItsCheck) {
  const std::string address = "dev/shop/default/a";
  const auto pipeline_publish = [&](const std::string& content, Revision checked) {
    log::Command command = commands.publish(address, content, "text");
    command.set_source("{}");
    command.set_pipeline_checked_revision(checked);
    return command;
  };
  const Revision checked = revision();
  run_ok(pipeline_publish("2", checked));
  run_ok(pipeline_publish("3", checked));
  run_ok(commands.roll_back(address, 2));
  EXPECT_THAT(run(pipeline_publish("3", checked)), IsRejected(Code::conflict));
}

TEST_F(ApplyTransaction, RefusesAScriptIfPeopleButNotIfAccessKeysHaveActedSinceItsCheck) {
  const std::string address = "dev/shop/default/a";
  const Revision checked = revision();
  const auto by_script = [&](log::Command command) {
    command.set_actor("key:ck_1");
    command.set_pipeline_checked_revision(checked);
    return command;
  };
  run_ok(by_script(commands.publish(address, "2", "text")));
  run_ok(by_script(commands.publish(address, "3", "text")));
  run_ok(commands.publish(address, "4", "text"));
  EXPECT_THAT(run(by_script(commands.publish(address, "3", "text"))), IsRejected(Code::conflict));
  EXPECT_THAT(run(by_script(commands.delete_config(address))), IsRejected(Code::conflict));
}

TEST_F(ApplyTransaction, KeepsFlagsAndTheFirstRevisionUntilADeletion) {
  const std::string address = "dev/shop/default/a";
  const Revision first = find_release(address)->revision;
  log::Command command = commands.publish(address, "2", "text");
  command.mutable_publish_configs()->mutable_configs(0)->set_flags(~std::uint64_t{0});
  run_ok(command);
  run_ok(commands.publish(address, "3", "text"));
  run_ok(commands.roll_back(address, 1));
  reopen();
  EXPECT_EQ(find_release(address)->consul_flags, ~std::uint64_t{0});
  EXPECT_EQ(find_release(address)->create_revision, first);
  run_ok(commands.delete_config(address));
  run_ok(commands.publish(address, "4", "text"));
  EXPECT_EQ(find_release(address)->consul_flags, 0u);
  EXPECT_EQ(find_release(address)->create_revision, find_release(address)->revision);
}

TEST_F(ApplyTransaction, TreatsOtherFlagsAsAChange) {
  log::Command command = commands.publish("dev/shop/default/a", "1", "text");
  command.mutable_publish_configs()->set_skip_unchanged(true);
  command.mutable_publish_configs()->mutable_configs(0)->set_flags(0);
  EXPECT_TRUE(run_ok(command).published(0).unchanged());
  command.set_request_id("another");
  command.mutable_publish_configs()->mutable_configs(0)->set_flags(1);
  EXPECT_FALSE(run_ok(command).published(0).unchanged());
}

}  // namespace
}  // namespace cc::state
