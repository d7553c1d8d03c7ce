// Fixture for the tests of this directory: a state in a temporary directory, and short functions for commands.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "base/system/file.h"
#include "model/test_served_release.h"
#include "store/proto/command.pb.h"
#include "store/state/outcome_error.h"
#include "store/state/queries/queries.h"
#include "store/state/state.h"

namespace cc::state {

// Returns "" if the command was accepted.
inline std::string error_message(const log::Outcome& outcome) {
  return outcome.code() == 0 ? std::string() : outcome_to_error(outcome).message;
}

constexpr auto kTestConfigAddress = "prod/shop/default/application.yaml";
constexpr auto kOtherTestConfigAddress = "prod/shop/default/other.yaml";
constexpr std::int64_t kTestClockStartMs = 1'767'225'600'000;  // 2026-01-01T00:00:00Z

inline void set_address(log::ConfigAddress& out, const std::string& text) {
  const ConfigAddress address = ConfigAddress::parse(text).value();
  out.set_environment(address.environment);
  out.set_application(address.application);
  out.set_cluster(address.cluster);
  out.set_name(address.name);
}

// Creates commands, each a second after the previous one, with a new request id.
class TestCommandFactory {
 public:
  log::Command make_command() {
    log::Command command;
    command.set_request_id("request-" + std::to_string(++count_));
    command.set_time_ms(kTestClockStartMs + 1000 * count_);
    command.set_actor("wang");
    command.set_client_ip("10.0.0.7");
    return command;
  }
  log::Command initialize_cluster() {
    log::Command command = make_command();
    auto& op = *command.mutable_initialize_cluster();
    op.set_cluster_id("01J0000000000000000000CLUS");
    op.set_version(kLatestCommandVersion);
    for (const char* name : {"dev", "staging", "prod"})
      op.add_environments(name);
    op.set_admin_name("admin");
    op.set_admin_password_hash("$argon2id$of-admin");
    return command;
  }
  log::Command raise_command_version(std::uint32_t version) {
    log::Command command = make_command();
    command.mutable_raise_version()->set_version(version);
    return command;
  }
  log::Command publish(const std::string& address, const std::string& content, const std::string& format = "yaml") {
    log::Command command = make_command();
    add_config(*command.mutable_publish_configs(), address, content, format);
    return command;
  }
  // Publishes the content as a secret, which is never compressed, so it takes its full size in the file.
  log::Command publish_uncompressed(const std::string& address, const std::string& content) {
    log::Command command = publish(address, content, "text");
    command.mutable_publish_configs()->mutable_configs(0)->set_secret(true);
    return command;
  }
  // `content` and `format` are what the proposer validated; they must match the draft.
  log::Command publish_draft(const std::string& address, const std::string& content,
                             const std::string& format = "yaml") {
    log::Command command = make_command();
    auto& item = *command.mutable_publish_configs()->add_configs();
    set_address(*item.mutable_address(), address);
    item.set_from_draft(true);
    item.set_md5(md5_hex(content));
    item.set_format(format);
    return command;
  }
  static log::PublishConfigs::Item& add_config(log::PublishConfigs& out, const std::string& address,
                                               const std::string& content, const std::string& format = "yaml") {
    auto& item = *out.add_configs();
    set_address(*item.mutable_address(), address);
    item.set_format(format);
    item.set_content(content);
    item.set_md5(md5_hex(content));
    item.set_sha256(sha256_hex(content));
    return item;
  }
  log::Command start_gray_release(const std::string& address, const std::string& content, std::uint32_t share) {
    log::Command command = publish(address, content);
    log::Targeting& targeting = *command.mutable_publish_configs()->mutable_targeting();
    targeting.set_name("canary");
    targeting.set_share(share);
    return command;
  }
  log::Command open_change(const std::string& address, const std::string& content) {
    log::Command command = make_command();
    log::PutChange::Edit& edit = *command.mutable_put_change()->add_edits();
    set_address(*edit.mutable_address(), address);
    edit.set_format("yaml");
    edit.set_content(content);
    edit.set_md5(md5_hex(content));
    return command;
  }
  log::Command review_change(ChangeNumber number, const std::string& verdict) {
    log::Command command = make_command();
    command.mutable_review_change()->set_number(number);
    command.mutable_review_change()->set_verdict(verdict);
    return command;
  }
  log::Command stop_change(ChangeNumber number) {
    log::Command command = make_command();
    command.mutable_stop_change()->set_number(number);
    command.mutable_stop_change()->set_action("stop");
    command.mutable_stop_change()->set_stop(serialize(Stop()));
    return command;
  }
  log::Command save_draft(const std::string& address, const std::string& content, const std::string& format = "yaml") {
    log::Command command = make_command();
    auto& op = *command.mutable_save_draft();
    set_address(*op.mutable_address(), address);
    op.set_format(format);
    op.set_content(content);
    op.set_md5(md5_hex(content));
    return command;
  }
  log::Command save_draft(const std::string& address, const std::string& content, ReleaseNumber base_release) {
    log::Command command = save_draft(address, content);
    command.mutable_save_draft()->set_base_release(base_release);
    return command;
  }
  log::Command discard_draft(const std::string& address) {
    log::Command command = make_command();
    set_address(*command.mutable_discard_draft()->mutable_address(), address);
    return command;
  }
  log::Command delete_config(const std::string& address) {
    log::Command command = make_command();
    set_address(*command.mutable_delete_config()->mutable_address(), address);
    return command;
  }
  log::Command roll_back(const std::string& address, ReleaseNumber target_release) {
    log::Command command = make_command();
    set_address(*command.mutable_roll_back_config()->mutable_address(), address);
    command.mutable_roll_back_config()->set_target_release(target_release);
    return command;
  }
  log::Command put_user(const std::string& name, const std::string& password_hash = "$argon2id$x") {
    log::Command command = make_command();
    command.mutable_put_user()->set_name(name);
    command.mutable_put_user()->set_password_hash(password_hash);
    return command;
  }
  log::Command put_team(const std::string& name) {
    log::Command command = make_command();
    command.mutable_put_team()->set_name(name);
    return command;
  }
  log::Command change_grant(const std::string& user, const std::string& role, const std::string& environment = "",
                            bool revoke = false) {
    log::Command command = make_command();
    auto& op = *command.mutable_change_grant();
    op.set_user(user);
    op.set_role(role);
    op.mutable_scope()->set_environment(environment);
    op.set_revoke(revoke);
    return command;
  }

 private:
  std::int64_t count_ = 0;
};

// Provides a state to which InitializeCluster has been applied.
class StateTest : public testing::Test {
 protected:
  explicit StateTest(StateOptions options = {}) : options_(options) {
    reopen();
    run(commands.initialize_cluster());
  }

  void reopen() {
    state.reset();
    auto opened = State::open(file, options_);
    ASSERT_TRUE(opened) << opened.error().message;
    state = *std::move(opened);
    index_ = state->applied_position().applied_index;
  }
  log::Outcome apply(const log::Command& command) {
    auto encoded = state->apply(++index_, command.SerializeAsString());
    EXPECT_TRUE(encoded) << encoded.error().message;
    log::Outcome outcome;
    EXPECT_TRUE(encoded && outcome.ParseFromString(*encoded));
    return outcome;
  }
  ChangeSet commit() {
    ChangeSet changes = state->take_changes();
    const Revision before = revision();
    const auto committed = state->commit();
    EXPECT_TRUE(committed) << committed.error().message;
    if (checks_views_) check_view(before, changes);
    return changes;
  }
  // Expects that a view that has followed the commits equals one that is loaded now, as after a restart.
  void check_view(Revision before, const ChangeSet& changes) {
    std::map<std::string, ReleasePtr> loaded;
    for (const ReleasePtr& release : releases())
      loaded[release->address_text] = release;
    if (view_revision_ == before) {  // not after a restore, which makes a node load its view too
      for (const ConfigChangeEvent& event : changes.events)
        view_[event.release->address_text] = event.release;
      for (const auto& [address, release] : loaded)
        EXPECT_EQ(find_served_difference(view_[address], release), "") << address << " at revision " << revision();
    }
    view_ = std::move(loaded);
    view_revision_ = revision();
  }
  // Applies and commits.
  log::Outcome run(const log::Command& command) {
    log::Outcome outcome = apply(command);
    commit();
    return outcome;
  }
  // Applies and commits, and expects success.
  log::Outcome run_ok(const log::Command& command) {
    log::Outcome outcome = run(command);
    EXPECT_EQ(outcome.code(), 0) << error_message(outcome);
    return outcome;
  }
  std::vector<ReleasePtr> releases() const {
    std::vector<ReleasePtr> all;
    const auto loaded = state->open_release_reader().value()->read_all([&](Release& release, std::string_view) {
      all.push_back(std::make_shared<const Release>(std::move(release)));
      return Result<>();
    });
    EXPECT_TRUE(loaded) << loaded.error().message;
    return all;
  }
  ReleasePtr find_release(const std::string& address) const {
    for (const ReleasePtr& entry : releases()) {
      if (entry->address_text == address) return entry;
    }
    return nullptr;
  }
  // Returns the records latest first.
  std::vector<AuditRecord> audit_records(const AuditFilter& filter = {}) const {
    return queries.list_audit_records(filter, {.limit = 1000}).value().items;
  }
  Revision revision() const { return state->applied_position().revision; }
  std::string checksum() const { return state->compute_checksum().value(); }

  TempDirectory directory;
  Path file = directory.path() / "state.db";
  std::unique_ptr<State> state;
  Queries queries{file};
  TestCommandFactory commands;

  StateOptions options_;
  LogIndex index_ = 0;
  bool checks_views_ = false;  // makes each commit() call check_view(), which takes a few milliseconds
  std::map<std::string, ReleasePtr> view_;
  std::optional<Revision> view_revision_;
};

MATCHER_P(IsRejected, code, "is refused with " + std::string(to_string(code))) {
  *result_listener << "code " << arg.code() << ": " << error_message(arg);
  return arg.code() == 1 + static_cast<int>(code);
}

inline ConfigAddress make_address(const std::string& text) {
  return ConfigAddress::parse(text).value();
}

}  // namespace cc::state
