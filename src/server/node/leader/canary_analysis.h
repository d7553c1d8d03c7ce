// Decides whether a content harms the instances of a config, by comparing those that got it with those that did not,
// over the same time: docs/decisions/0064-a-bad-config-stops-itself.md. It has no clock and asks nobody.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "model/instance.h"

namespace cc::node {

// Evidence that a content is bad.
struct Harm {
  // Says which instances, and what they did: "shop-3 refused it". Without the reasons of their reports, so that a
  // message may carry it.
  std::string summary;
  // False if it comes from anonymous callers, or from one application alone about a shared config. It can then only
  // pause.
  bool is_conclusive = true;
};

// One content of one config. Not thread-safe.
class CanaryAnalysis {
 public:
  struct Subject {
    Revision content = 0;    // Instance::content of those that have it
    Revision since = 0;      // the revision that introduced it: only instances that were known before are witnesses
    std::string gray{};      // its gray release; "": it is published for all
    bool is_shared = false;  // the config is one of the shared application
  };
  // For so long after an instance got a content, its end is held against that content. Steps extend it.
  static constexpr std::chrono::minutes kWatchedFor{2};

  explicit CanaryAnalysis(Subject subject) : subject_(std::move(subject)) {}

  // Takes all instances of the config. Call it every second or more often: the closer, the more exact.
  // `watched_for`: see kWatchedFor.
  void observe(std::span<const Instance> instances, Wall now, std::chrono::milliseconds watched_for = kWatchedFor);

  std::optional<Harm> harm() const;

 private:
  Subject subject_;
};

}  // namespace cc::node
