// Runs random histories against the state and against reference_model.h, and compares after each action whether it was
// accepted and what each instance reads.
#pragma once

#include <limits>
#include <random>

#include <boost/json.hpp>
#include <fmt/ranges.h>

#include "store/state/changes/change_fixture.h"
#include "store/state/changes/reference_model.h"

namespace cc::state {

class RandomHistories : public ChangeTest {
 protected:
  static constexpr int kActionsPerHistory = 16;
  // Gray releases together reach at most half of these, as services demand where steps are required.
  const std::vector<std::set<std::string>> labels_by_instance{{"blue"}, {"blue", "green"}, {"green"}, {}, {}, {}};

  RandomHistories() { checks_views_ = false; }

  // With `for_real_nodes`, it omits what depends on the leader's timers or on the history checks of services.
  void run_history(unsigned seed, bool for_real_nodes) {
    random_.seed(seed);
    for_real_nodes_ = for_real_nodes;
    scope_ = "prod/app-" + std::to_string(seed);
    model_ = {};
    numbers_.clear();
    view.clear();
    served_.clear();
    actions.clear();
    ASSERT_TRUE(execute(set_policy(0), true, {{"do", "policy"}, {"approvals", 0}, {"steps", false}}));
    // No action edits the first config, so the application is never empty.
    const TestEdits initial{{address('z'), "z: 0\n"}, {address('a'), "a: 0\n"}, {address('b'), "b: 0\n"}};
    model_.open_change(initial);
    ASSERT_TRUE(execute(put(initial), true, {{"do", "open"}, {"edits", to_json(initial)}}));
    ASSERT_TRUE(publish_stored(0, false));
    for (int i = 0; i < kActionsPerHistory; ++i)
      ASSERT_TRUE(take_action()) << "seed " << seed << ": " << boost::json::serialize(actions);
    commit();
    for (std::size_t i = 0; i < numbers_.size(); ++i) {
      ASSERT_EQ(to_string(read(numbers_[i]).state), to_string(model_.changes[i].state))
          << "seed " << seed << ", change " << i << ": " << boost::json::serialize(actions);
      ++outcomes[model_.changes[i].state];
    }
  }

  void run_histories(unsigned first_seed, unsigned count) {
    for (unsigned seed = first_seed; seed < first_seed + count && !HasFailure(); ++seed)
      run_history(seed, false);
    EXPECT_EQ(outcomes.size(), std::to_underlying(ChangeState::closed) + 1u) << "the histories miss a state";
  }

  boost::json::array actions;
  std::map<ChangeState, int> outcomes;
  std::map<std::string, ReleasePtr> view;

 private:
  // Unlike the distributions of the standard library, this gives the same histories everywhere.
  std::size_t pick(std::size_t count) { return random_() % count; }
  std::string address(char name) const { return scope_ + "/default/" + name + ".yaml"; }
  static boost::json::object to_json(const auto& contents) {
    boost::json::object object;
    for (const auto& [address, content] : contents) {
      const std::optional<std::string> text = content;
      object[address.substr(address.rfind('/') + 1)] = text ? boost::json::value(*text) : boost::json::value();
    }
    return object;
  }

  TestEdits make_edits(bool may_keep) {
    TestEdits edits;
    for (std::size_t count = 1 + pick(2); count > 0; --count) {
      const char name = static_cast<char>('a' + pick(4));
      const std::optional<std::string> current = model_.find_published(address(name));
      const std::size_t kind = pick(5);
      edits[address(name)] = kind == 0 && current ? std::nullopt
                             : kind == 1 && may_keep
                                 ? current
                                 : std::optional(name + (": " + std::to_string(actions.size())) + "\n");
    }
    return edits;
  }

  testing::AssertionResult take_action() {
    const std::size_t kind = pick(20),
                      index = model_.changes.size() - 1 - pick(std::min<std::size_t>(model_.changes.size(), 3));
    const bool emergency = pick(8) == 0;
    const ChangeNumber number = numbers_[index];
    ReferenceModel::Entry& change = model_.changes[index];
    const auto on = [&](const char* name) { return boost::json::object{{"do", name}, {"change", index}}; };
    if (kind < 2 || actions.size() == 3) {
      model_.requires_approval = pick(4) == 0;
      model_.requires_steps = pick(4) != 0;
      const Steps steps{.shares = {ReferenceModel::kFirstShare, kSlotCount}, .interval = std::chrono::hours(1)};
      return execute(
          set_policy(model_.requires_approval ? 1 : 0, model_.requires_steps ? std::optional(steps) : std::nullopt),
          true, {{"do", "policy"}, {"approvals", model_.requires_approval ? 1 : 0}, {"steps", model_.requires_steps}});
    }
    if (kind < 6 && !for_real_nodes_) {
      const bool is_pipeline = pick(2) == 0;
      const TestEdits items = make_edits(true);
      const log::Command command =
          with_gray_updates(is_pipeline ? from_pipeline(publish(items)) : publish(items), items);
      const bool expected = model_.publish_directly(items, is_pipeline, emergency);
      return execute(
          emergency ? in_emergency(command) : command, expected,
          {{"do", "publish_directly"}, {"edits", to_json(items)}, {"pipeline", is_pipeline}, {"emergency", emergency}});
    }
    if (kind >= 6 && kind < 9) {
      const TestEdits edits = make_edits(false);
      const std::string label = pick(2) == 0 ? "blue" : "green", name = pick(2) == 0 ? "beta" : "";
      log::Targeting targeting = to_label(label, name);
      // Otherwise it would inherit these from a predecessor that has begun the required steps.
      targeting.set_share(kSlotCount);
      targeting.set_steps("");
      log::Command command = start_gray(edits, targeting);
      for (log::PublishConfigs::Item& item : *command.mutable_publish_configs()->mutable_configs()) {
        const auto known = view.find(scope_ + "/default/" + item.address().name());
        item.set_merged_revision(known != view.end() && !known->second->deleted ? known->second->revision : 0);
      }
      return execute(command, model_.start_gray_release(edits, label, name),
                     {{"do", "gray"}, {"edits", to_json(edits)}, {"label", label}, {"name", name}});
    }
    if (kind < 10) {
      const TestEdits edits = make_edits(false);
      return execute(put(edits), model_.open_change(edits), {{"do", "open"}, {"edits", to_json(edits)}});
    }
    if (kind < 11) return execute(review("zhang", number), model_.approve(change), on("approve"));
    if (kind < 14) return publish_stored(index, emergency);
    if (kind < 17 && !for_real_nodes_) {
      commit();
      const log::Command command = with_gray_updates(advance(number), change.edits);
      return execute(command, model_.advance(change), on("advance"));
    }
    if (kind == 17 && change.state == ChangeState::paused)
      return execute(stop(number, "resume"), model_.resume(change), on("resume"));
    if (kind == 17) return execute(stop(number, "pause"), model_.pause(change), on("pause"));
    if (index != 0 && model_.can_roll_back(index)) return roll_back(index, emergency || model_.requires_approval);
    if (change.state == ChangeState::open)
      return execute(review("li", number, "close"), model_.close(change), on("close"));
    return execute(stop(number), model_.stop(change), on("stop"));
  }

  testing::AssertionResult publish_stored(std::size_t index, bool emergency) {
    ReferenceModel trial = model_;
    const bool expected = trial.publish(trial.changes[index], emergency);
    // Services would merge an outdated change, which src/server/service/writes/histories_fixture.h tests.
    if (for_real_nodes_ && (trial.changes[index].pending || (!expected && model_.is_outdated(model_.changes[index]))))
      return testing::AssertionSuccess();
    commit();
    const log::Command command = with_gray_updates(publish(numbers_[index]), model_.changes[index].edits);
    model_ = trial;
    return execute(emergency ? in_emergency(command) : command, expected,
                   {{"do", "publish"}, {"change", index}, {"emergency", emergency}});
  }

  testing::AssertionResult roll_back(std::size_t index, bool emergency) {
    log::Command command = with_gray_updates(publish(model_.changes[index].replaced), model_.changes[index].replaced);
    command.mutable_publish_configs()->set_action("config.rollback");
    return execute(emergency ? in_emergency(command) : command, model_.roll_back(index, emergency),
                   {{"do", "roll_back"}, {"change", index}, {"emergency", emergency}});
  }

  // Adds what services add. Call it before the model takes the action.
  log::Command with_gray_updates(log::Command command, const TestEdits& next) const {
    command.mutable_gray_updates()->set_revision(std::numeric_limits<Revision>::max());  // It races with nothing.
    for (std::size_t i = 0; i < numbers_.size(); ++i) {
      for (const auto& [address, content] : model_.changes[i].edits) {
        if (!is_in_progress(model_.changes[i].state) || !next.contains(address) || !next.at(address)) continue;
        const std::optional<std::string> merged = model_.merge(address, content, *next.at(address));
        log::GrayUpdates::Update& update = *command.mutable_gray_updates()->add_updates();
        update.set_change(numbers_[i]);
        update.set_address(address);
        update.set_conflicts(!merged);
        update.set_content(merged.value_or(""));
        update.set_md5(md5_hex(update.content()));
        update.set_sha256(sha256_hex(update.content()));
      }
    }
    return command;
  }

  // The model has already taken the action.
  testing::AssertionResult execute(log::Command command, bool expected, boost::json::object action) {
    command.set_quota_owner(scope_);  // Otherwise all histories would share one quota of open changes.
    const log::Outcome outcome = apply(command);
    action["accepted"] = expected;
    boost::json::array& reads = actions.emplace_back(std::move(action)).as_object()["reads"].emplace_array();
    if ((outcome.code() == 0) != expected) return testing::AssertionFailure() << "refusal: " << error_message(outcome);
    if (numbers_.size() < model_.changes.size()) numbers_.push_back(number_of(outcome));
    for (const ConfigChangeEvent& event : state->take_changes().events)
      view[event.release->address_text] = event.release;

    for (std::size_t i = 0; i < labels_by_instance.size(); ++i) {
      const InstanceIdentity instance = make_instance_identity(
          "", fmt::to_string(fmt::join(labels_by_instance[i], ",")), "10.0.0." + std::to_string(i + 1));
      ReferenceModel::Configs configs;
      for (const auto& [address, published] : view) {
        const ReleasePtr release = select(published, instance);
        const std::string content(release->content.unchecked_bytes());
        if (!release->deleted) configs[address] = content;
        // Watchers are woken by the revision, so it must grow with each new content.
        auto& [last_content, last_revision] = served_[{i, address}];
        if (release->revision < last_revision + (content != last_content ? 1 : 0))
          return testing::AssertionFailure() << "instance " << i << " would miss a change of " << address;
        std::tie(last_content, last_revision) = std::tie(content, release->revision);
      }
      const auto is_in_share = [&](std::uint32_t share) {
        return AudienceMatcher({.slots = {{.begin = 0, .end = share}}, .seed = scope_}).matches(instance);
      };
      const ReferenceModel::Configs wanted = model_.read(labels_by_instance[i], is_in_share);
      if (configs != wanted)
        return testing::AssertionFailure()
               << "instance " << i << " reads " << to_json(configs) << ", not " << to_json(wanted);
      if (for_real_nodes_) reads.push_back(to_json(wanted));
    }
    return testing::AssertionSuccess();
  }

  std::mt19937 random_;
  bool for_real_nodes_ = false;
  std::string scope_;
  ReferenceModel model_;
  std::vector<ChangeNumber> numbers_;  // Parallel to ReferenceModel::changes.
  std::map<std::pair<std::size_t, std::string>, std::pair<std::string, Revision>> served_;
};

}  // namespace cc::state
