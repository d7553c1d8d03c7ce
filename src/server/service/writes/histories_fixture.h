// Random histories in which several authors, who see the configs at different times, write through the services. After
// each action it checks that a key changes only if an author changed it from what they saw, that no acknowledged edit
// is dropped, and that a conflict has a cause.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "base/zip.h"
#include "documents/import/export_manifest.h"
#include "documents/keys/flat_keys.h"
#include "server/service/changes/changes.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/drafts.h"
#include "server/service/history/rollback.h"
#include "server/service/promotion/promote.h"
#include "server/service/propose.h"
#include "server/service/secrets/secret_access.h"
#include "server/service/test_node.h"
#include "server/service/transfer/import.h"
#include "server/service/writes/errors.h"

namespace cc::service {

class AuthorHistories : public testing::Test {
 protected:
  void run_histories(unsigned first_seed, unsigned count) {
    constexpr unsigned kHistoriesPerNode = 20;  // Its clock stands still, so its quotas never recover.
    for (unsigned i = 0; i < count && !HasFailure(); ++i) {
      if (i % kHistoriesPerNode == 0) start_node();
      run_history(first_seed + i);
    }
    for (const char* const outcome : {"conflict", "merged", "waited", "followed", "retried", "rolled back", "stepped",
                                      "imported", "promoted", "swapped", "restored"})
      EXPECT_NE(outcomes_[outcome], 0) << "no history has the outcome " << outcome;
  }

 private:
  static constexpr int kActionsPerHistory = 24;
  static constexpr std::array kAuthors{"admin", "li", "zhang"};
  static constexpr std::array kNames{"a.yaml", "b.properties"};

  using Keys = std::map<std::string, std::string>;  // "" stands for a key that does not exist.
  struct Copy {
    ReleaseNumber release = 0;
    Keys keys{};
    Revision revision = 0;
  };
  struct KeyEdit {
    std::size_t config = 0;
    std::string key{}, seen{}, value{};
  };
  // What one request asks for. No two have the same value, except a change and its retry.
  struct Intent {
    std::string author{};
    std::vector<KeyEdit> edits{};
    std::vector<contract::EditRequest> requests{};
    bool is_applied = false, was_retried = false, has_waited = false;
  };

  void start_node() {
    node_ = std::make_unique<TestNode>();
    log::Command staging;
    staging.mutable_put_environment()->set_name("staging");
    node_->must_propose(std::move(staging));
    for (const std::string author : kAuthors) {
      if (author != "admin") node_->create_user(author, {{.role = Role::admin}});
      tokens_[author] = node_->make_bearer_token(author);
    }
  }

  void run_history(unsigned seed) {
    random_.seed(seed);
    application_ = "app-" + std::to_string(seed);
    intents_.clear();
    copies_.clear();
    draft_ = {};
    log_.clear();
    set_policy(false, false);
    for (std::size_t config = 0; config < kNames.size(); ++config) {
      expected_.at(config) = {{"k0", "0"}, {"k1", "0"}, {"k2", "0"}, {"z", "0"}};
      ASSERT_TRUE(node_->run(
          publish_config(services(), as("admin"),
                         {.address = address(config), .source = NewContent{write(config, expected_.at(config))}})));
    }
    set_policy(pick(5) == 0, pick(2) == 0);
    for (int i = 0; i < kActionsPerHistory && !HasFailure(); ++i) {
      take_action();
      check_reads();
    }
    for (std::size_t config = 0; HasFailure() && config < kNames.size(); ++config)
      log_releases(config);
    EXPECT_FALSE(HasFailure()) << "seed " << seed << ":\n" << fmt::to_string(fmt::join(log_, "\n"));
  }

  void log_releases(std::size_t config) {
    for (ReleaseNumber number = 1; const auto release = node_->queries().get_release(address(config), number);
         ++number) {
      log_.push_back(fmt::format("release {} of {}, by change {}: {}", number, config, (*release)->change_number,
                                 parse(**release)));
    }
  }

  // Unlike the distributions of the standard library, this gives the same histories everywhere.
  std::size_t pick(std::size_t count) { return random_() % count; }
  ServiceContext& services() { return node_->services(); }
  ConfigAddress address(std::size_t config) const { return {"prod", application_, "default", kNames.at(config)}; }
  RequestContext as(const std::string& author, bool is_emergency = false) {
    RequestContext ctx = node_->make_context(tokens_.at(author));
    if (is_emergency) ctx.emergency_reason = "a test";
    return ctx;
  }
  state::ChangeDetails read(ChangeNumber number) { return node_->queries().get_change(number, {}).value(); }

  static std::string write(std::size_t config, const Keys& keys) {
    std::string text;
    for (const auto& [key, value] : keys) {
      if (!value.empty()) text += fmt::format("{}{}{}\n", key, config == 0 ? ": " : "=", value);
    }
    return text;
  }
  static Keys parse(const Release& release) {
    Keys keys;
    const FlatDocuments documents = flatten_config(release.format, content_unless_secret(release)).value();
    for (const FlatKeyValue& entry : documents.at(0).keys)
      keys[entry.key] = entry.value;
    EXPECT_EQ(std::ranges::count(content_unless_secret(release), '\n'), std::ssize(keys))
        << "a key appears twice in " << content_unless_secret(release);
    return keys;
  }

  void set_policy(bool requires_approval, bool requires_steps) {
    log::Command command;
    log::PutEnvironment& policy = *command.mutable_put_environment();
    policy.set_name("prod");
    policy.set_approvals(requires_approval ? 1 : 0);
    policy.set_steps(requires_steps ? serialize(Steps{.shares = {kSlotCount}, .interval = std::chrono::hours(1)}) : "");
    node_->must_propose(std::move(command));
    requires_approval_ = requires_approval;
  }

  // The author edits a key in their copy of each config, which is often an old one.
  Intent make_intent(std::size_t config_count, bool reads_first) {
    Intent intent{.author = kAuthors.at(pick(kAuthors.size()))};
    for (std::size_t config = config_count == 1 ? pick(2) : 0; intent.edits.size() < config_count; ++config) {
      Copy& copy = copies_[{intent.author, config}];
      if (copy.release == 0 || reads_first) {
        const ReleasePtr published = node_->view().find(address(config).to_string());
        copy = {published->number, parse(*published), published->revision};
      }
      Keys keys = copy.keys;
      const std::string key = "k" + std::to_string(pick(5));
      const KeyEdit& edit = intent.edits.emplace_back(config, key, keys[key], std::to_string(++last_value_));
      keys[key] = edit.value;
      intent.requests.push_back(
          {.address = address(config), .content = write(config, keys), .base_release = copy.release});
      log_.push_back(
          fmt::format("{} edits {} of {} from '{}' to {}", intent.author, key, config, edit.seen, edit.value));
    }
    return intent;
  }

  void take_action() {
    const std::size_t kind = pick(25);
    const bool is_emergency = pick(8) == 0;
    if (kind == 20) return draft_.edits.empty() ? promote() : use_draft(is_emergency);
    if (kind == 21) return compare_and_set(is_emergency);
    if (kind == 22) return restore_previous_release(pick(2));
    if (kind > 22) return import_export(is_emergency);
    if (kind < 5) return publish_directly(kind == 0, is_emergency);
    if (kind < 7) return draft_.edits.empty() ? write_draft() : use_draft(is_emergency);
    if (kind < 11) return open(make_intent(1 + pick(2), pick(3) == 0), kind < 9);
    if (intents_.empty()) return;
    const auto recent =
        std::prev(intents_.end(), static_cast<std::ptrdiff_t>(1 + pick(std::min<std::size_t>(intents_.size(), 4))));
    const state::ChangeDetails change = read(recent->first);
    log_.push_back(fmt::format("action {} on change {}, which is {}", kind, change.number, to_string(change.state)));
    if (change.state == ChangeState::published) return kind < 15 ? roll_back(change.number) : void();
    if (has_ended(change.state)) return retry(change.number);
    if (is_in_progress(change.state) && kind == 11) {
      ASSERT_TRUE(node_->run(stop_change(services(), as("li"), {.number = change.number})));
    } else if (change.has_steps_ahead()) {
      take_step(change);
    } else if (change.is_pending()) {
      recent->second.has_waited = true;
      ASSERT_TRUE(node_->run(publish_due_change(services(), change.number)));
    } else {
      approve_and_publish(change, is_emergency);
    }
  }

  void publish_directly(bool without_base, bool is_emergency) {
    Intent intent = make_intent(1 + pick(2), without_base || pick(3) == 0);
    Transaction transaction;
    for (const contract::EditRequest& request : intent.requests) {
      transaction.writes.push_back({.address = request.address,
                                    .source = NewContent{.text = *request.content},
                                    .base_release = without_base ? std::nullopt : request.base_release});
    }
    note_publish(intent, node_->run(commit_transaction(services(), as(intent.author, is_emergency), transaction)));
  }

  // As through Consul and Nacos.
  void compare_and_set(bool is_emergency) {
    const Intent intent = make_intent(1, pick(2) == 0);
    const contract::EditRequest& request = intent.requests.front();
    const auto published = node_->run(
        publish_config(services(), as(intent.author, is_emergency),
                       {.address = request.address,
                        .source = NewContent{*request.content},
                        .expected_revision = copies_.at({intent.author, intent.edits.front().config}).revision},
                       {.via_compat_protocol = true}));
    outcomes_["swapped"] += published ? 1 : 0;
    note_publish(intent, published);
  }

  void import_export(bool is_emergency) {
    const Intent intent = make_intent(1 + pick(2), pick(3) == 0);
    ExportManifest manifest{.origin = {.cluster_id = services().cluster_id, .scope = "prod/" + application_},
                            .configs = {}};
    std::vector<ZipEntry> files;
    for (std::size_t i = 0; i < intent.edits.size(); ++i) {
      const std::string& name = intent.requests[i].address.name;
      files.push_back({"default/" + name, *intent.requests[i].content});
      manifest.configs[files.back().name] = {.format = format_from_extension(name),
                                             .revision = copies_.at({intent.author, intent.edits[i].config}).revision};
    }
    files.push_back({std::string(kExportManifestFileName), serialize_manifest(manifest)});
    const auto imported = node_->run(import_configs(
        services(), as(intent.author, is_emergency),
        {.environment = "prod", .application = application_, .zip = write_zip(files).value(), .comment = {}}));
    outcomes_["imported"] += imported && !imported->merged_bases.empty() ? 1 : 0;
    note(intent, imported ? Result<ChangeNumber>(imported->published.front().change) : fail(imported.error()));
  }

  // All other keys differ in the source, and the promotion must leave them alone.
  void promote() {
    draft_ = make_intent(1, true);
    const KeyEdit& edit = draft_.edits.front();
    ConfigAddress source = address(edit.config);
    source.environment = "staging";
    Keys keys{{"k0", "s"}, {"k1", "s"}, {"k9", "s"}};
    keys[edit.key] = edit.value;
    const RequestContext ctx = as(draft_.author);
    ASSERT_TRUE(node_->run(
        publish_config(services(), ctx, {.address = source, .source = NewContent{write(edit.config, keys)}})));
    static_cast<void>(node_->run(discard_draft(services(), as(draft_.author), address(edit.config), {}, true)));
    const auto promoted = node_->run(
        promote_configs(services(), as(draft_.author),
                        {.from = source.to_string(), .to = "prod", .keys = {edit.key}, .takes_conflicts = true}));
    ASSERT_TRUE(promoted) << promoted.error().message;
    draft_.requests.front() = {.address = address(edit.config), .draft_revision = promoted->revision};
    ++outcomes_["promoted"];
  }

  // Its author has seen the published release, and asks for all keys of the one before.
  void restore_previous_release(std::size_t config) {
    const ReleasePtr current = node_->view().find(address(config).to_string());
    if (current->number == 1) return;
    log_.push_back(fmt::format("config {} goes back to release {}", config, current->number - 1));
    const auto restored = node_->run(roll_back_config(services(), as("admin", requires_approval_), address(config),
                                                      current->number - 1, "", current->revision));
    ASSERT_TRUE(restored) << restored.error().message;
    expected_.at(config) = parse(*node_->queries().get_release(address(config), current->number - 1).value());
    ++outcomes_["restored"];
  }

  void write_draft() {
    draft_ = make_intent(1, pick(2) == 0);
    contract::EditRequest& request = draft_.requests.front();
    const auto saved = node_->run(save_draft(
        services(), as(draft_.author),
        {.address = request.address, .source = NewContent{*request.content}, .base_release = request.base_release},
        {.force = true}));
    ASSERT_TRUE(saved) << saved.error().message;
    request = {.address = request.address, .draft_revision = saved->revision};
  }

  void use_draft(bool is_emergency) {
    const Intent intent = std::exchange(draft_, {});
    if (pick(2) == 0) return open(intent, false);
    log_.emplace_back("the draft is published");
    note_publish(intent,
                 node_->run(publish_config(services(), as(intent.author, is_emergency),
                                           {.address = intent.requests.front().address, .source = FromDraft{}})));
  }

  void open(const Intent& intent, bool is_gray) {
    contract::OpenChangeRequest request{.title = "A change", .edits = intent.requests};
    if (is_gray)
      request.targeting = contract::Targeting{.labels = std::vector<std::string>{pick(2) == 0 ? "blue" : "green"}};
    const auto opened = node_->run(open_change(services(), as(intent.author), std::move(request)));
    note(intent, opened ? Result<ChangeNumber>(opened->number) : fail(opened.error()));
  }

  void retry(ChangeNumber number) {
    if (std::exchange(intents_.at(number).was_retried, true)) return;
    Intent intent{.author = intents_.at(number).author, .edits = intents_.at(number).edits};
    // A rollback to a release can leave or bring back a part of the change, which the retry then does not ask for.
    std::erase_if(intent.edits, [&](const KeyEdit& edit) { return expected_.at(edit.config)[edit.key] == edit.value; });
    const auto opened = node_->run(open_change(services(), as(intent.author), {.from = number}));
    note(intent, opened ? Result<ChangeNumber>(opened->number) : fail(opened.error()));
    outcomes_["retried"] += opened ? 1 : 0;
  }

  void approve_and_publish(const Change& change, bool is_emergency) {
    const Intent& intent = intents_.at(change.number);
    if (requires_approval_) {
      ASSERT_TRUE(node_->run(review_change(services(), as(intent.author == "li" ? "zhang" : "li"),
                                           {.change = {change.number}, .verdict = "approve"}, change.revision)));
    }
    const auto published = node_->run(
        publish_change(services(), as(intent.author, is_emergency), {.change = {change.number}, .force = true}, {}));
    if (!published) check_refusal(intent, published.error());
  }

  void take_step(const Change& change) {
    Result<log::Command> command = node_->run(check_change_step(services(), change.number));
    ASSERT_TRUE(command) << command.error().message;
    command->mutable_advance_change()->set_number(change.number);
    command->mutable_advance_change()->set_state_revision(change.state_revision);
    const auto taken = node_->run(propose(services(), node_->system_context(), *std::move(command)));
    if (!taken) check_refusal(intents_.at(change.number), taken.error());
    outcomes_["stepped"] += taken ? 1 : 0;
  }

  void roll_back(ChangeNumber number) {
    const auto undone =
        node_->run(roll_back_configs(services(), as("admin", requires_approval_), {.target = {.change = number}}));
    if (!undone || undone->already_undone) return;
    for (const KeyEdit& edit : intents_.at(number).edits) {
      const std::string& value = expected_.at(edit.config)[edit.key];
      EXPECT_TRUE(value == edit.value || value == edit.seen) << "the rollback undoes another change of " << edit.key;
      expected_.at(edit.config)[edit.key] = edit.seen;
    }
    ++outcomes_["rolled back"];
  }

  void note_publish(const Intent& intent, const Result<PublishResult>& result) {
    note(intent, result ? Result<ChangeNumber>(result->published.front().change) : fail(result.error()));
  }
  void note(const Intent& intent, const Result<ChangeNumber>& number) {
    if (!number) return check_refusal(intent, number.error());
    log_.push_back(fmt::format("that is change {}, which is {}", *number, to_string(read(*number).state)));
    intents_.emplace(*number, intent);
  }

  void check_refusal(const Intent& intent, const Error& error) {
    log_.push_back("refused: " + error.message);
    ASSERT_TRUE(error.code == Code::conflict || error.code == Code::permission_denied ||
                error.code == Code::invalid_argument);
    ASSERT_NE(error.reason, "outdated");
    const auto is_contested = [&](const KeyEdit& edit) {
      if (error.is<errors::EditConflict>()) return expected_.at(edit.config)[edit.key] != edit.seen;
      return std::ranges::any_of(intents_, [&](const auto& other) {
        return std::ranges::any_of(other.second.edits, [&](const KeyEdit& their) {
          return their.config == edit.config && their.key == edit.key && their.value != edit.value &&
                 is_in_progress(read(other.first).state);
        });
      });
    };
    if (!error.is<errors::EditConflict>() && error.reason != "gray_release_conflict") return;
    EXPECT_TRUE(std::ranges::any_of(intent.edits, is_contested)) << "the conflict has no cause";
    ++outcomes_["conflict"];
  }

  // Only a change that has waited may replace a value that its own author has asked for earlier.
  bool is_own_earlier_value(ChangeNumber number, const std::string& value) const {
    const Intent& intent = intents_.at(number);
    return intent.has_waited && std::ranges::any_of(intents_, [&](const auto& other) {
             return other.first < number && other.second.author == intent.author &&
                    std::ranges::count(other.second.edits, value, &KeyEdit::value) != 0;
           });
  }

  void check_reads() {
    for (auto& [number, intent] : intents_) {
      if (intent.is_applied) continue;
      const ChangeState state = read(number).state;
      for (KeyEdit& edit : intent.edits) {
        std::string& value = expected_.at(edit.config)[edit.key];
        if (state != ChangeState::published && !is_in_progress(state)) continue;
        EXPECT_TRUE(value == edit.seen || value == edit.value || is_own_earlier_value(number, value))
            << "change " << number << " replaces a value of " << edit.key << " that its author has not seen";
        edit.seen = value;
        if (state == ChangeState::published) value = edit.value;
      }
      intent.is_applied = state == ChangeState::published;
      outcomes_["waited"] += intent.is_applied && intent.has_waited ? 1 : 0;
      if (intent.is_applied && !intent.requests.empty() && intent.requests.front().content) {
        const std::size_t config = intent.edits.front().config;
        outcomes_["merged"] += *intent.requests.front().content != write(config, expected_.at(config)) ? 1 : 0;
      }
    }
    for (const char* const label : {"", "blue", "green"})
      check_instance(make_instance_identity("shop-1", label, "10.0.0.1"));
  }

  // An instance reads what is published, with all edits of each change that it gets.
  void check_instance(const InstanceIdentity& instance) {
    std::array<Keys, kNames.size()> wanted = expected_;
    std::array<ReleasePtr, kNames.size()> served;
    for (std::size_t config = 0; config < kNames.size(); ++config) {
      const ReleasePtr& release = served.at(config) = node_->view().find(address(config).to_string(), instance);
      if (!release->is_candidate) continue;
      for (const KeyEdit& edit : intents_.at(release->change_number).edits)
        wanted.at(edit.config)[edit.key] = edit.value;
      outcomes_["followed"] += content_id(*release) > read(release->change_number).start_revision ? 1 : 0;
    }
    for (std::size_t config = 0; config < kNames.size(); ++config) {
      const Release& release = *served.at(config);
      const std::string text = write(config, parse(release));
      EXPECT_EQ(text, write(config, wanted.at(config))) << "for the labels " << fmt::format("{}", instance.labels);
      // Watchers are woken by the revision, so it must grow with each new content.
      auto& [last_text, last_revision] = served_[fmt::format("{} {}", release.address_text, instance.labels)];
      EXPECT_GE(release.revision, last_revision + (text != last_text ? 1 : 0));
      std::tie(last_text, last_revision) = std::tie(text, release.revision);
    }
  }

  std::unique_ptr<TestNode> node_;
  std::map<std::string, std::string> tokens_;
  std::mt19937 random_;
  std::string application_;
  bool requires_approval_ = false;
  int last_value_ = 0;
  std::array<Keys, kNames.size()> expected_;
  std::map<std::pair<std::string, std::size_t>, Copy> copies_;  // By author and config.
  std::map<ChangeNumber, Intent> intents_;
  Intent draft_;
  std::map<std::string, std::pair<std::string, Revision>> served_;
  std::map<std::string, int> outcomes_;
  std::vector<std::string> log_;
};

}  // namespace cc::service
