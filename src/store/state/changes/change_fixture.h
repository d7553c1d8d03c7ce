// Fixture for tests of changes: two publishers, a published config, and short functions for the commands.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "model/changes/overlay.h"
#include "store/state/sqlite/database.h"
#include "store/state/state_fixture.h"

namespace cc::state {

// Contents by config address. nullopt deletes the config.
using TestEdits = std::map<std::string, std::optional<std::string>>;

class ChangeTest : public StateTest {
 protected:
  ChangeTest() {
    checks_views_ = true;
    for (const char* user : {"li", "zhang"}) {
      run_ok(commands.put_user(user));
      run_ok(commands.change_grant(user, "publisher"));
    }
    run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  }

  log::Command by(const std::string& actor, log::Command command) {
    command.set_actor(actor);
    return command;
  }
  static log::Command in_emergency(log::Command command) {
    command.set_emergency_reason("a test");
    return command;
  }
  static log::Command from_pipeline(log::Command command) {
    command.set_pipeline("company/configs");
    return command;
  }
  log::Command set_policy(std::uint32_t approvals, const std::optional<Steps>& steps = {}) {
    log::Command command = commands.make_command();
    log::PutEnvironment& op = *command.mutable_put_environment();
    op.set_name("prod");
    op.set_approvals(approvals);
    op.set_steps(steps ? serialize(*steps) : "");
    return command;
  }
  static void add_items(const TestEdits& edits, log::PublishConfigs& op) {
    op.set_skip_unchanged(true);
    for (const auto& [address, content] : edits)
      TestCommandFactory::add_config(op, address, content.value_or("")).set_remove(!content);
  }
  log::Command publish(const TestEdits& edits) {
    log::Command command = commands.make_command();
    add_items(edits, *command.mutable_publish_configs());
    return command;
  }
  static log::Targeting to_label(const std::string& label, const std::string& name = "") {
    log::Targeting targeting;
    targeting.mutable_selector()->add_labels(label);
    targeting.set_name(name);
    return targeting;
  }
  static log::Targeting to_percent(std::uint32_t percent, const std::string& name = "") {
    log::Targeting targeting;
    targeting.set_share(percent * 100);
    targeting.set_name(name);
    return targeting;
  }
  log::Command start_gray(const TestEdits& edits, const log::Targeting& targeting) {
    log::Command command = publish(edits);
    command.mutable_publish_configs()->set_skip_unchanged(false);
    *command.mutable_publish_configs()->mutable_targeting() = targeting;
    return command;
  }
  // Opens a change, or updates the one with this number.
  log::Command put(const TestEdits& edits, ChangeNumber number = 0) {
    log::Command command = by("li", commands.make_command());
    log::PutChange& op = *command.mutable_put_change();
    op.set_number(number);
    op.set_title("Raise a");
    for (const auto& [address, content] : edits) {
      log::PutChange::Edit& edit = *op.add_edits();
      set_address(*edit.mutable_address(), address);
      edit.set_remove(!content);
      edit.set_format("yaml");
      edit.set_content(content.value_or(""));
      edit.set_md5(md5_hex(edit.content()));
    }
    return command;
  }
  log::Command review(const std::string& actor, ChangeNumber number, const std::string& verdict = "approve") {
    log::Command command = by(actor, commands.make_command());
    command.mutable_review_change()->set_number(number);
    command.mutable_review_change()->set_verdict(verdict);
    return command;
  }
  // Builds the command as the service does, from the stored change.
  log::Command publish(ChangeNumber number, const std::optional<log::Targeting>& targeting = {}) {
    const Change change = read(number);
    log::Command command = commands.make_command();
    log::PublishChange& op = *command.mutable_publish_change();
    op.set_number(number);
    op.set_revision(change.revision);
    TestEdits edits;
    for (const Edit& edit : change.edits)
      edits[edit.address.to_string()] = edit.remove ? std::nullopt : std::optional(edit.content);
    if (change.state == ChangeState::open) add_items(edits, *op.mutable_configs());
    if (targeting) *op.mutable_targeting() = *targeting;
    return command;
  }
  log::Command schedule(const std::string& actor, ChangeNumber number) {
    log::Command command = by(actor, commands.make_command());
    command.mutable_schedule_change()->set_number(number);
    command.mutable_schedule_change()->set_revision(read(number).revision);
    command.mutable_schedule_change()->set_at_ms(kTestClockStartMs + 1'000'000);
    return command;
  }
  log::Command advance(ChangeNumber number) {
    log::Command command = by("system", commands.make_command());
    command.mutable_advance_change()->set_number(number);
    command.mutable_advance_change()->set_state_revision(read(number).state_revision);
    return command;
  }
  log::Command stop(ChangeNumber number, const std::string& action = "stop", const Stop& why = {}) {
    log::Command command = commands.make_command();
    command.mutable_stop_change()->set_number(number);
    command.mutable_stop_change()->set_action(action);
    command.mutable_stop_change()->set_stop(serialize(why));
    return command;
  }

  static ChangeNumber number_of(const log::Outcome& outcome) {
    if (!outcome.changes().empty()) return outcome.changes(0).number();
    ChangeNumber number = 0;
    for (const log::PublishResult& result : outcome.published())
      number = std::max(number, result.change());
    return number;
  }
  // Runs the command, expects success, and returns the number of its change.
  ChangeNumber make(const log::Command& command) { return number_of(run_ok(command)); }
  // Runs the command, and returns the reason of its error, or "".
  std::string refusal(const log::Command& command) { return run(command).reason(); }
  ChangeDetails read(ChangeNumber number) const {
    return queries.get_change(number, from_unix_ms(kTestClockStartMs), [](const ConfigAddress&) { return true; })
        .value();
  }
  static ReleasePtr select(const ReleasePtr& release, const InstanceIdentity& instance) {
    return release && release->overlay ? release->overlay->select_release(release, instance) : release;
  }
  // Returns the content that an instance with this label gets, or "absent".
  std::string served(const std::string& address, const std::string& label = "", const std::string& name = "shop-1") {
    const ReleasePtr release = select(find_release(address), make_instance_identity(name, label, "10.0.0.1"));
    return !release || release->deleted ? "absent" : std::string(release->content.unchecked_bytes());
  }
};

}  // namespace cc::state
