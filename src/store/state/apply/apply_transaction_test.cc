// A commit that publishes and deletes configs, depends on values that were read, and stores flags.
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class ApplyTransaction : public StateTest {
 protected:
  ApplyTransaction() {
    done(commands.publish("dev/shop/default/a", "1", "text"));
    done(commands.publish("dev/shop/default/b", "1", "text"));
  }
  static void remove_in(log::PublishConfigs& what, const std::string& key) {
    log::PublishConfigs::One& one = *what.add_configs();
    set_key(*one.mutable_key(), key);
    one.set_remove(true);
  }
  log::Command after_reading(const std::string& text, bool prefix, Revision at) {
    log::Command command = commands.publish("dev/shop/default/c", "1", "text");
    auto& read = *command.mutable_publish_configs()->add_reads();
    read.set_text(text);
    read.set_prefix(prefix);
    read.set_revision(at);
    return command;
  }
};

TEST_F(ApplyTransaction, PublishesAndDeletesInOneRevision) {
  log::Command command = commands.publish("dev/shop/default/c", "1", "text");
  remove_in(*command.mutable_publish_configs(), "dev/shop/default/a");
  remove_in(*command.mutable_publish_configs(), "none/never/was/there");
  const log::Outcome outcome = done(command);
  EXPECT_EQ(outcome.published_size(), 2);
  EXPECT_TRUE(release("dev/shop/default/a")->deleted);
  EXPECT_EQ(release("dev/shop/default/a")->revision, release("dev/shop/default/c")->revision);
  EXPECT_EQ(audit()[0].action, "config.delete");
  EXPECT_EQ(audit()[1].action, "config.publish");
}

TEST_F(ApplyTransaction, RejectsChangesBasedOnAnOlderRead) {
  const Revision before = revision();
  done(commands.publish("dev/shop/default/b", "2", "text"));
  EXPECT_THAT(run(after_reading("dev/shop/default/b", false, before)), IsRefused(Code::conflict));
  EXPECT_THAT(run(after_reading("dev/shop/", true, before)), IsRefused(Code::conflict));
  EXPECT_EQ(release("dev/shop/default/c"), nullptr);
  done(after_reading("dev/shop/default/a", false, before));
  done(after_reading("dev/shops/", true, before));
  done(after_reading("dev/shop/", true, revision()));
  done(commands.remove("dev/shop/default/b"));
  EXPECT_THAT(run(after_reading("dev/shop/default/b", false, revision() - 1)), IsRefused(Code::conflict));
}

TEST_F(ApplyTransaction, RefusesAPipelineIfPeopleHaveActedSinceItsCheck) {
  const std::string key = "dev/shop/default/a";
  const auto of_pipeline = [&](const std::string& content, Revision checked) {
    log::Command command = commands.publish(key, content, "text");
    command.set_source("{}");
    command.set_pipeline_checked(checked);
    return command;
  };
  const Revision checked = revision();
  done(of_pipeline("2", checked));
  done(of_pipeline("3", checked));
  done(commands.roll_back(key, 2));
  EXPECT_THAT(run(of_pipeline("3", checked)), IsRefused(Code::conflict));
}

TEST_F(ApplyTransaction, KeepsFlagsAndTheFirstRevisionUntilADeletion) {
  const std::string key = "dev/shop/default/a";
  const Revision first = release(key)->revision;
  log::Command command = commands.publish(key, "2", "text");
  command.mutable_publish_configs()->mutable_configs(0)->set_flags(~std::uint64_t{0});
  done(command);
  done(commands.publish(key, "3", "text"));
  done(commands.roll_back(key, 1));
  reopen();
  EXPECT_EQ(release(key)->flags, ~std::uint64_t{0});
  EXPECT_EQ(release(key)->created, first);
  done(commands.remove(key));
  done(commands.publish(key, "4", "text"));
  EXPECT_EQ(release(key)->flags, 0u);
  EXPECT_EQ(release(key)->created, release(key)->revision);
}

TEST_F(ApplyTransaction, TreatsOtherFlagsAsAChange) {
  log::Command command = commands.publish("dev/shop/default/a", "1", "text");
  command.mutable_publish_configs()->set_skip_unchanged(true);
  command.mutable_publish_configs()->mutable_configs(0)->set_flags(0);
  EXPECT_TRUE(done(command).published(0).unchanged());
  command.set_request_id("another");
  command.mutable_publish_configs()->mutable_configs(0)->set_flags(1);
  EXPECT_FALSE(done(command).published(0).unchanged());
}

}  // namespace
}  // namespace cc::state
