// Fixture for tests of change requests: an environment that needs an approval, two publishers, and a published config.
#pragma once

#include <string>
#include <vector>

#include "model/change_request.h"
#include "store/state/apply/freezes.h"
#include "store/state/state_fixture.h"

namespace cc::state {

class ChangeRequests : public StateTest {
 protected:
  ChangeRequests() {
    for (const char* user : {"li", "zhang"}) {
      done(commands.put_user(user));
      done(commands.grant(user, "publisher"));
    }
    done(commands.publish(kKey, "a: 1\n"));
    done(ask_for(1));
  }
  log::Command ask_for(std::uint32_t approvals) {
    log::Command command = commands.make();
    command.mutable_put_environment()->set_name("prod");
    command.mutable_put_environment()->set_approvals(approvals);
    return command;
  }
  log::Command put(const std::string& actor, const std::string& content, std::uint64_t number = 0) {
    log::Command command = commands.make();
    command.set_actor(actor);
    auto& what = *command.mutable_put_change_request();
    what.set_number(number);
    what.set_title("Raise a");
    auto& item = *what.add_items();
    set_key(*item.mutable_key(), kKey);
    item.set_format("yaml");
    item.set_content(content);
    item.set_md5(md5_hex(content));
    return command;
  }
  log::Command review(const std::string& actor, const std::string& verdict, Revision seen = 0) {
    log::Command command = commands.make();
    command.set_actor(actor);
    auto& what = *command.mutable_review_change_request();
    what.set_number(1);
    what.set_verdict(verdict);
    what.set_revision(seen == 0 ? request().revision : seen);
    return command;
  }
  log::Command publish(const std::string& actor, const std::string& content = "a: 2\n") {
    log::Command command = commands.make();
    command.set_actor(actor);
    auto& what = *command.mutable_publish_change_request();
    what.set_number(1);
    what.set_revision(request().revision);
    Commands::add(*what.mutable_configs(), kKey, content);
    return command;
  }
  // Opens a change request with the same content for two configs, and has it approved.
  void open_for_two_configs(const std::string& content = "a: 2\n") {
    log::Command other = commands.publish(kOther, "b: 1\n");
    other.set_emergency("a test");
    done(other);
    log::Command open = put("li", content);
    log::ChangeItem& item = *open.mutable_put_change_request()->add_items();
    item = open.put_change_request().items(0);
    set_key(*item.mutable_key(), kOther);
    done(open);
    done(review("zhang", "approve"));
  }
  // Publishes both for some instances.
  log::Command publish_both_gray(std::uint32_t percent, const GraySteps& steps = {},
                                 const std::string& content = "a: 2\n") {
    log::Command command = publish("li", content);
    log::PublishChangeRequest& what = *command.mutable_publish_change_request();
    Commands::add(*what.mutable_configs(), kOther, content);
    what.mutable_gray()->set_name("canary");
    what.mutable_gray()->set_share(percent * 100);
    if (steps != GraySteps()) what.mutable_gray()->set_steps(to_text(steps));
    return command;
  }
  // Publishes the contents of the change request for some instances.
  log::Command publish_gray(const std::string& actor, std::uint32_t percent) {
    log::Command command = publish(actor);
    auto& gray = *command.mutable_publish_change_request()->mutable_gray();
    gray.set_name("canary");
    gray.set_share(percent * 100);
    return command;
  }
  // `other`: the config whose gray release changes together with it.
  log::Command end_gray(const std::string& config, bool promote, const std::string& other = "") {
    log::Command command = commands.make();
    auto& what = *command.mutable_end_gray_release();
    set_key(*what.mutable_key(), config);
    what.set_name("canary");
    what.set_promote(promote);
    if (!other.empty()) set_key(*what.add_others(), other);
    return command;
  }
  log::Command publish_as(bool secret, const std::string& content) {
    log::Command command = commands.publish(kKey, content);
    command.mutable_publish_configs()->mutable_configs(0)->set_secret(secret);
    command.set_emergency("a test");
    return command;
  }
  log::Command schedule_by(const std::string& actor) {
    log::Command command = commands.make();
    command.set_actor(actor);
    auto& what = *command.mutable_schedule_change_request();
    what.set_number(1);
    what.set_revision(request().revision);
    what.set_at_ms(kStart + 1'000'000);
    return command;
  }
  // Deletes the user, and creates another user with the same name.
  void replace_user(const std::string& name) {
    log::Command remove = commands.make();
    remove.mutable_delete_user()->set_name(name);
    done(remove);
    done(commands.put_user(name));
    done(commands.grant(name, "publisher"));
  }
  std::vector<GrayRelease> gray_releases(const std::string& key = kKey) const {
    return queries.gray_releases(key, false, {}).value();
  }
  static void put_freeze(log::Command& command, const Freeze& freeze) {
    state::put(freeze, *command.mutable_put_environment()->add_add_freezes());
  }
  ChangeRequest request() { return queries.change_request(1).value(); }
};

}  // namespace cc::state
