// Decides with which content `run` starts its program. A content is good when the program has run with it for a while.
// If the program ends before, the content is refused, and the last good one is used again.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "client/agent/configs.h"
#include "client/agent/last_copy.h"
#include "client/agent/outcomes.h"

namespace cc::agent {

// Not thread-safe.
class ContentTrial {
 public:
  using Environment = std::map<std::string, std::string>;
  struct Content {
    Configs configs;
    Environment variables;
  };
  static constexpr std::chrono::seconds kGoodAfter{5};
  // Some programs need longer to start, and then fail. Until this time, a failure still counts against the content.
  static constexpr std::chrono::seconds kSuspectFor{30};

  // The first good content is saved in `copy`, and a later one after kSuspectFor. `last_good`: what it has now.
  ContentTrial(std::vector<std::string> names, LastCopy copy, std::optional<Content> last_good);

  // The newest configs, and their variables or the reason why they have none. The variables of a refused content are
  // not tried again, until there were others in between.
  void offer(Configs configs, Result<Environment> variables);
  bool has_change() const { return next_.has_value(); }

  // The program starts, or is told of the change. requires: there is a last good content, or a valid one was offered
  const Environment& begin(Mono now);
  // When pass() must be called if the program still runs; nothing if the content is no longer suspect.
  std::optional<Mono> passes_at() const;
  void pass();
  // The program has ended by itself. Returns whether begin() has another content for it.
  bool end(int status, Mono now);

  std::vector<ConfigReport> reports();

 private:
  struct Refusal {
    Environment variables;
    std::string reason;
  };
  enum class Stage { on_trial, good, proven };
  const std::optional<Content>& way_back() const;
  bool is_suspect(int status, Mono now) const;
  void save_as_proven();

  const std::vector<std::string> names_;
  const LastCopy copy_;
  Configs newest_;
  std::optional<Error> invalid_;  // why `newest_` has no variables
  std::optional<Refusal> refusal_;
  std::optional<Content> running_, next_;
  std::optional<Content> fallback_;  // the last good one before `running_`; without one, the first that has run
  std::optional<Content> proven_;    // that of the copy: `fallback_` can still fail
  Stage stage_;                      // of `running_`
  int beginnings_ = 0;
  Mono begun_{};
  Outcomes outcomes_;
};

}  // namespace cc::agent
