// Fixture for tests of change requests: an environment that needs an approval, two publishers, and a published config.
#pragma once

#include <string>
#include <vector>

#include "model/change_request.h"
#include "store/state/commands/freeze_codec.h"
#include "store/state/state_fixture.h"

namespace cc::state {

class ChangeRequests : public StateTest {
 protected:
  ChangeRequests() {
    checks_views_ = true;
    for (const char* user : {"li", "zhang"}) {
      run_ok(commands.put_user(user));
      run_ok(commands.change_grant(user, "publisher"));
    }
    run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
    run_ok(require_approvals(1));
  }
  log::Command require_approvals(std::uint32_t approvals) {
    log::Command command = commands.make_command();
    command.mutable_put_environment()->set_name("prod");
    command.mutable_put_environment()->set_approvals(approvals);
    return command;
  }
  log::Command put(const std::string& actor, const std::string& content, std::uint64_t number = 0) {
    log::Command command = commands.make_command();
    command.set_actor(actor);
    auto& op = *command.mutable_put_change_request();
    op.set_number(number);
    op.set_title("Raise a");
    auto& item = *op.add_items();
    set_address(*item.mutable_address(), kTestConfigAddress);
    item.set_format("yaml");
    item.set_content(content);
    item.set_md5(md5_hex(content));
    return command;
  }
  log::Command review(const std::string& actor, const std::string& verdict, Revision seen = 0) {
    log::Command command = commands.make_command();
    command.set_actor(actor);
    auto& op = *command.mutable_review_change_request();
    op.set_number(1);
    op.set_verdict(verdict);
    op.set_revision(seen == 0 ? request().revision : seen);
    return command;
  }
  log::Command publish(const std::string& actor, const std::string& content = "a: 2\n") {
    log::Command command = commands.make_command();
    command.set_actor(actor);
    auto& op = *command.mutable_publish_change_request();
    op.set_number(1);
    op.set_revision(request().revision);
    TestCommandFactory::add_config(*op.mutable_configs(), kTestConfigAddress, content);
    return command;
  }
  // Opens a change request with the same content for two configs, and has it approved.
  void open_for_two_configs(const std::string& content = "a: 2\n") {
    log::Command other = commands.publish(kOtherTestConfigAddress, "b: 1\n");
    other.set_emergency_reason("a test");
    run_ok(other);
    log::Command open = put("li", content);
    log::ChangeItem& item = *open.mutable_put_change_request()->add_items();
    item = open.put_change_request().items(0);
    set_address(*item.mutable_address(), kOtherTestConfigAddress);
    run_ok(open);
    run_ok(review("zhang", "approve"));
  }
  // Publishes both for some instances.
  log::Command publish_both_gray(std::uint32_t percent, const GraySteps& steps = {},
                                 const std::string& content = "a: 2\n") {
    log::Command command = publish("li", content);
    log::PublishChangeRequest& op = *command.mutable_publish_change_request();
    TestCommandFactory::add_config(*op.mutable_configs(), kOtherTestConfigAddress, content);
    op.mutable_gray()->set_name("canary");
    op.mutable_gray()->set_share(percent * 100);
    if (steps != GraySteps()) op.mutable_gray()->set_steps(serialize(steps));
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
    log::Command command = commands.make_command();
    auto& op = *command.mutable_end_gray_release();
    set_address(*op.mutable_address(), config);
    op.set_name("canary");
    op.set_promote(promote);
    if (!other.empty()) set_address(*op.add_linked_configs(), other);
    return command;
  }
  log::Command publish_as(bool secret, const std::string& content) {
    log::Command command = commands.publish(kTestConfigAddress, content);
    command.mutable_publish_configs()->mutable_configs(0)->set_secret(secret);
    command.set_emergency_reason("a test");
    return command;
  }
  log::Command schedule_by(const std::string& actor) {
    log::Command command = commands.make_command();
    command.set_actor(actor);
    auto& op = *command.mutable_schedule_change_request();
    op.set_number(1);
    op.set_revision(request().revision);
    op.set_at_ms(kTestClockStartMs + 1'000'000);
    return command;
  }
  // Deletes the user, and creates another user with the same name.
  void replace_user(const std::string& name) {
    log::Command remove = commands.make_command();
    remove.mutable_delete_user()->set_name(name);
    run_ok(remove);
    run_ok(commands.put_user(name));
    run_ok(commands.change_grant(name, "publisher"));
  }
  std::vector<GrayRelease> gray_releases(const std::string& address = kTestConfigAddress) const {
    return queries.list_gray_releases(address, false, {}).value();
  }
  static void put_freeze(log::Command& command, const FreezeWindow& freeze) {
    state::to_proto(freeze, *command.mutable_put_environment()->add_add_freezes());
  }
  ChangeRequest request() { return queries.get_change_request(1).value(); }
};

}  // namespace cc::state
