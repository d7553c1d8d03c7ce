// The rules of docs/decisions/0093-one-change.md for one application, written as plainly as possible. Only for tests.
// It shares no logic with the state, apart from the formula for slots.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "model/changes/change.h"

namespace cc::state {

class ReferenceModel {
 public:
  using Edits = std::map<std::string, std::optional<std::string>>;  // nullopt deletes the config.
  using Configs = std::map<std::string, std::string>;
  static constexpr ChangeState open = ChangeState::open, rolling_out = ChangeState::rolling_out,
                               paused = ChangeState::paused, stopped = ChangeState::stopped,
                               rolled_back = ChangeState::rolled_back, closed = ChangeState::closed;
  static constexpr std::uint32_t kFirstShare = 4000;  // Required steps are this share, and then all instances.

  struct Entry {
    ChangeState state = open;
    Edits edits{};
    Edits replaced{};                   // What its releases replaced.
    std::map<std::string, int> base{};  // The version of each config when it was written, or last followed.
    bool from_pipeline = false, is_rollback = false, approved = false, pending = false;
    std::string label{}, name{};  // Of a gray release.
    std::uint32_t share = 0;      // Nonzero once it takes the required steps.
    int precedence = 0;
  };

  bool requires_approval = false, requires_steps = false;
  std::vector<Entry> changes;
  Configs published;

  // Each of these returns false, and changes nothing, if the action is refused.

  bool open_change(const Edits& edits) {
    changes.push_back(make_entry(edits));
    return true;
  }

  // `items` may include configs that it leaves as they are. It may add no change, if it joins one or has no effect.
  bool publish_directly(const Edits& items, bool from_pipeline, bool emergency, bool is_rollback = false) {
    Edits edits = items;
    std::erase_if(edits, [&](const auto& item) { return item.second == find_published(item.first); });
    const auto joins = [&](const Entry& other) { return (other.pending || has_steps(other)) && other.edits == edits; };
    if (!emergency && !is_rollback && std::ranges::any_of(changes, joins)) return true;
    Edits kept = items;
    std::erase_if(kept, [&](const auto& item) { return edits.contains(item.first); });
    const auto replaces = [&](const Entry& other) {
      return (other.pending || has_steps(other)) && overlap(other.edits, kept);
    };
    if (!from_pipeline && !emergency && !is_rollback && std::ranges::any_of(changes, replaces)) return false;
    Entry& change = changes.emplace_back(make_entry(edits));
    change.from_pipeline = from_pipeline;
    change.is_rollback = is_rollback;
    const bool accepted = route(change, items, emergency);
    if (!accepted || edits.empty()) changes.pop_back();
    return accepted;
  }

  bool start_gray_release(const Edits& edits, const std::string& label, const std::string& name) {
    // Each gray release here takes all instances with its label, which leaves none for a second one.
    const auto competes = [&](const Entry& other) {
      return is_in_progress(other.state) && !has_steps(other) && other.label == label && overlap(other.edits, edits) &&
             (name.empty() || other.name != name);
    };
    if (requires_approval || std::ranges::any_of(changes, competes)) return false;
    Entry change = make_entry(edits);
    change.state = rolling_out;
    change.label = label;
    change.name = name;
    for (Entry& other : changes) {
      if (name.empty() || other.name != name || !is_in_progress(other.state) || !overlap(other.edits, edits)) continue;
      other.state = stopped;
      if (change.precedence == 0) change.precedence = other.precedence;
    }
    if (change.precedence == 0) change.precedence = ++clock_;
    changes.push_back(change);
    return true;
  }

  bool approve(Entry& change) {
    if (has_ended(change.state)) return false;
    change.approved = true;
    return true;
  }

  bool publish(Entry& change, bool emergency) {
    if (has_ended(change.state)) return false;
    if (has_steps(change) && requires_steps && !emergency) return change.state != paused;
    return route(change, change.edits, emergency);
  }

  // Does nothing unless steps are running.
  bool advance(Entry& change) {
    if (!has_steps(change) || change.state == paused) return true;
    if ((requires_approval && !change.approved) || is_outdated(change)) return false;
    if (change.share == kSlotCount) {
      if (meets_conflict(change, change.edits)) return false;
      supersede_earlier_runs(change, change.edits);
      release(change);
    } else {
      change.share = kSlotCount;
    }
    return true;
  }

  bool pause(Entry& change) {
    if (!change.pending && !has_steps(change)) return false;
    if (!std::exchange(change.pending, false)) change.state = paused;
    return true;
  }

  bool resume(Entry& change) const {
    if (change.state != paused || (requires_approval && !change.approved)) return false;
    change.state = rolling_out;
    return true;
  }

  bool stop(Entry& change) {
    if (is_in_progress(change.state)) change.state = stopped;
    return change.state == stopped || change.state == rolled_back;
  }

  bool close(Entry& change) {
    if (change.state != open) return false;
    change.state = closed;
    change.pending = false;
    return true;
  }

  // REQUIRES: can_roll_back()
  bool roll_back(std::size_t index, bool emergency) {
    if (!publish_directly(Edits(changes[index].replaced), false, emergency, true)) return false;
    changes[index].state = rolled_back;
    return true;
  }
  // Returns true if all releases of the change are the latest of their configs.
  bool can_roll_back(std::size_t index) const {
    const Entry& change = changes[index];
    return change.state == ChangeState::published && !change.is_rollback &&
           std::ranges::all_of(change.edits, [&](const auto& edit) { return publishers_.at(edit.first) == index; });
  }

  // Returns what an instance reads: the published configs, plus whole changes by precedence.
  Configs read(const std::set<std::string>& labels, const auto& is_in_share) const {
    std::map<std::tuple<bool, int, const Entry*>, const Entry*> matching;
    for (const Entry& change : changes) {
      if (!is_in_progress(change.state)) continue;
      if (labels.contains(change.label)) matching[{false, change.precedence, &change}] = &change;
      if (change.share != 0 && is_in_share(change.share)) matching[{true, change.precedence, &change}] = &change;
    }
    Edits taken;
    for (const auto& [order, change] : matching) {
      if (!overlap(change->edits, taken)) taken.insert(change->edits.begin(), change->edits.end());
    }
    Configs configs = published;
    write(taken, configs);
    return configs;
  }

  std::optional<std::string> find_published(const std::string& address) const {
    return published.contains(address) ? std::optional(published.at(address)) : std::nullopt;
  }
  bool is_outdated(const Entry& change) const {
    return std::ranges::any_of(change.base, [&](const auto& base) { return base.second != version(base.first); });
  }
  // Each config has one key. Returns the content of a change in progress after a publish, or nullopt for a conflict.
  std::optional<std::string> merge(const std::string& address, const std::optional<std::string>& in_progress,
                                   const std::string& next) const {
    if (in_progress && (in_progress == next || in_progress == find_published(address))) return next;
    return std::nullopt;
  }
  static bool has_steps(const Entry& change) { return is_in_progress(change.state) && change.share != 0; }
  static bool overlap(const Edits& a, const Edits& b) {
    return std::ranges::any_of(a, [&](const auto& edit) { return b.contains(edit.first); });
  }

 private:
  static void write(const Edits& edits, Configs& configs) {
    for (const auto& [address, content] : edits) {
      if (content) configs[address] = *content;
      if (!content) configs.erase(address);
    }
  }
  int version(const std::string& address) const { return published.contains(address) ? versions_.at(address) : 0; }
  Entry make_entry(const Edits& edits) const {
    Entry change{.edits = edits};
    for (const auto& [address, content] : edits)
      change.base[address] = version(address);
    return change;
  }
  static bool is_earlier_run(const Entry& other, const Entry& change, const Edits& items) {
    return change.from_pipeline && other.from_pipeline && &other < &change && overlap(other.edits, items);
  }
  // A command that only asks for the published contents makes no change, so it is an ordinary stop.
  void supersede(Entry& other, const Entry& successor) {
    if (successor.edits.empty()) stop(other);
    if (!successor.edits.empty()) other.state = stopped;
  }
  void supersede_earlier_runs(const Entry& change, const Edits& items) {
    for (Entry& other : changes) {
      if (!is_earlier_run(other, change, items)) continue;
      if (has_steps(other)) supersede(other, change);
      if (other.pending) close(other);
    }
  }

  bool conflicts(const Entry& other, const Entry& change) const {
    return &other != &change && is_in_progress(other.state) && std::ranges::any_of(change.edits, [&](const auto& edit) {
      return edit.second && other.edits.contains(edit.first) &&
             !merge(edit.first, other.edits.at(edit.first), *edit.second);
    });
  }
  static bool deletes_from(const Entry& other, const Entry& change) {
    return std::ranges::any_of(change.edits,
                               [&](const auto& edit) { return !edit.second && other.edits.contains(edit.first); });
  }
  // Returns true if the change conflicts with one that it does not supersede.
  bool meets_conflict(const Entry& change, const Edits& items) const {
    return std::ranges::any_of(changes, [&](const Entry& other) {
      return conflicts(other, change) && !deletes_from(other, change) &&
             !(has_steps(other) && is_earlier_run(other, change, items));
    });
  }

  bool route(Entry& change, const Edits& items, bool emergency) {
    const bool never_waits = emergency || change.is_rollback;
    const bool takes_steps = requires_steps && !never_waits;
    const bool is_blocked = takes_steps && std::ranges::any_of(changes, [&](const Entry& other) {
                              return &other != &change && has_steps(other) && overlap(other.edits, change.edits) &&
                                     !is_earlier_run(other, change, items);
                            });
    if (!change.edits.empty()) {
      if (requires_approval && !change.approved && !emergency) return false;
      if (is_outdated(change) || (is_blocked && change.state != open)) return false;
      if (!never_waits && !is_blocked && meets_conflict(change, items)) return false;
    }
    supersede_earlier_runs(change, items);
    for (Entry& other : changes) {
      if (!never_waits || &other == &change || !overlap(other.edits, items)) continue;
      if (has_steps(other)) supersede(other, change);
      if (other.pending) close(other);
    }
    change.pending = is_blocked;
    if (change.edits.empty() || is_blocked) return true;
    if (!takes_steps) {
      release(change);
      return true;
    }
    if (change.state == open) change.precedence = ++clock_;
    change.state = rolling_out;
    change.share = kFirstShare;
    return true;
  }

  void release(Entry& change) {
    change.state = ChangeState::published;
    for (Entry& other : changes) {
      if (is_in_progress(other.state) && (deletes_from(other, change) || conflicts(other, change)))
        other.state = stopped;
    }
    for (const auto& [address, content] : change.edits) {
      change.replaced[address] = find_published(address);
      versions_[address] = ++clock_;
      publishers_[address] = static_cast<std::size_t>(&change - changes.data());
      for (Entry& other : changes) {
        if (!is_in_progress(other.state) || !other.edits.contains(address)) continue;
        other.edits[address] = content;
        other.base[address] = versions_[address];
      }
    }
    write(change.edits, published);
  }

  int clock_ = 0;
  std::map<std::string, int> versions_;
  std::map<std::string, std::size_t> publishers_;  // The change of each config's latest release.
};

}  // namespace cc::state
