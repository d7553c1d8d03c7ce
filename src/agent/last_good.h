// The rule for the last good config, for files, variables and the copy on disk. New content is on trial until its
// program accepts it, and only then is it saved. If the program refuses it, the last good content comes back, and the
// refused content is not tried again until other content has been offered.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "agent/apply_status_tracker.h"
#include "agent/disk_cache.h"
#include "agent/logger.h"

namespace cc::agent {

// Not thread-safe.
class LastGood {
 public:
  using Contents = std::map<std::string, std::string>;  // What is tried together: files by path, or variables by name.

  explicit LastGood(DiskCache cache) : cache_(std::move(cache)), configs_(cache_.load().value_or(ConfigSet{})) {}
  const ConfigSet& configs() const { return configs_; }  // Empty if there are none yet.

  // Saves `configs` as good, except that those which match the selectors `held_back` stay as they were.
  void accept(const ConfigSet& configs, std::span<const std::string> held_back = {}) {
    ConfigSet good = configs;
    for (const FetchedConfig* config : select_configs(configs, held_back))
      good.by_address.erase(config->address);
    for (const FetchedConfig* config : select_configs(configs_, held_back))
      good.by_address.emplace(config->address, *config);
    const bool is_same = good.by_address == configs_.by_address && good.position.timeline == configs_.position.timeline;
    std::string reader = cache_.identity_hash();
    if (is_same && (saved_for_ == reader || !good.is_timeline_confirmed)) return;
    configs_ = std::move(good);
    saved_for_ = std::move(reader);
    if (const auto saved = cache_.save(configs_); !saved)
      log.warn("cannot save a copy of the configs; a start without a server will fail", {{"reason", saved.error()}});
  }

  void refuse(Contents contents, ApplyStatus status) { refusals_.emplace(std::move(contents), std::move(status)); }
  // Forgets the refusals of all contents but these, which the latest configs give.
  void offer(const std::set<Contents>& latest) {
    std::erase_if(refusals_, [&](const auto& refusal) { return !latest.contains(refusal.first); });
  }
  // Returns why `contents` must not be tried, or null.
  const ApplyStatus* find_refusal(const Contents& contents) const {
    return refusals_.contains(contents) ? &refusals_.at(contents) : nullptr;
  }

 private:
  const DiskCache cache_;
  ConfigSet configs_;
  // The identity hash at the last save. The copy that was loaded can be that of another list of servers.
  std::optional<std::string> saved_for_;
  std::map<Contents, ApplyStatus> refusals_;
};

}  // namespace cc::agent
