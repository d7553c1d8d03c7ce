#include "server/node/leader/history_retention.h"

#include <algorithm>
#include <optional>

#include "base/async/interruptible_sleep.h"
#include "server/node/leader/wait_for_log.h"
#include "server/node/logger.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t kAtOnce = 1000;  // limited, since applying the command blocks the log thread
constexpr std::chrono::seconds kRetentionTimeout{10};
constexpr std::chrono::minutes kElapsedEvery{10};

// The cluster clock: the last value in the state plus the time that this leader has measured since.
class Elapsed {
 public:
  Elapsed(const Clock& clock, milliseconds every) : clock_(clock), every_(every), since_(clock.now()) {}

  // The current value; nothing if the difference is too small for a command.
  std::optional<milliseconds> due(milliseconds in_state) {
    if (!shown_) shown_ = in_state;
    const auto passed = std::chrono::duration_cast<milliseconds>(clock_.now() - since_);
    return passed < every_ ? std::nullopt : std::optional(*shown_ + passed);
  }
  void reported(milliseconds elapsed) {
    since_ += elapsed - *shown_;
    shown_ = elapsed;
  }

 private:
  const Clock& clock_;
  const milliseconds every_;
  Mono since_;  // time at which it had the value `shown_`
  std::optional<milliseconds> shown_;
};

log::Command command_of(const state::Queries::Forgettable& old, const state::ArchiveProgress& archived, Wall now) {
  log::Command command;
  command.set_time_ms(now.time_since_epoch().count());
  command.set_actor("system");
  log::ForgetHistory& what = *command.mutable_forget_history();
  what.set_archive_used(archived.used);
  what.set_archived_release(archived.release);
  what.set_archived_audit(archived.audit);
  for (const std::uint64_t id : old.releases)
    what.add_releases(id);
  for (const std::uint64_t id : old.tombstones)
    what.add_tombstones(id);
  for (const std::uint64_t number : old.change_requests)
    what.add_change_requests(number);
  what.set_audit_until(old.audit_until);
  for (const std::string& token : old.tokens)
    what.add_tokens(token);
  for (const std::string& key : old.keys)
    what.add_keys(key);
  return command;
}

// Returns whether there is more to delete. `from`: the key at which it continues with the configs.
Result<bool> forget_some(const Retention& retention, Elapsed& elapsed, std::string& from, const std::stop_token& stop) {
  const Wall now = retention.clock.wall();
  TRY(auto old, retention.queries.forgettable(retention.keep, now, kAtOnce, from));
  from = old.next;
  state::ArchiveProgress archived{.used = retention.archive != nullptr};
  if (archived.used) {
    const auto at = retention.archive->position();
    archived.release = at ? at->release : old.archived.release;
    archived.audit = at ? at->audit : old.archived.audit;
    // The database may have been lost after everything was archived. Then the node writes the archive again.
    const state::FeedPosition there = at.value_or(state::FeedPosition{});
    for (auto* const ids : {&old.releases, &old.tombstones})
      std::erase_if(*ids, [&](std::uint64_t id) { return id > there.release; });
    old.audit_until = std::min(old.audit_until, there.audit);
  }
  const bool nothing = old.releases.empty() && old.tombstones.empty() && old.change_requests.empty() &&
                       old.audit_until == 0 && old.tokens.empty() && old.keys.empty();
  const auto moved = elapsed.due(old.elapsed);
  if (nothing && archived == old.archived && !moved) return false;

  log::Command command = command_of(old, archived, now);
  command.mutable_forget_history()->set_outcomes_age_ms(static_cast<std::uint64_t>(retention.keep.age.count()));
  if (moved) command.mutable_forget_history()->set_elapsed_ms(static_cast<std::uint64_t>(moved->count()));
  LogFuture<std::string> answer;
  retention.log.propose(command.SerializeAsString(), kRetentionTimeout, answer.callback());
  TRYV(answer.get(stop));
  if (moved) elapsed.reported(*moved);
  return !nothing;
}

}  // namespace

void forget_history(const Retention& retention, const std::stop_token& stop) {
  const milliseconds max = kElapsedEvery;
  const milliseconds shortest_age = std::min(retention.keep.audit, retention.keep.age);
  Elapsed elapsed(retention.clock, std::clamp(shortest_age / 50, std::min(retention.every, max), max));
  std::string from;
  while (!stop.stop_requested()) {
    const auto more = forget_some(retention, elapsed, from, stop);
    if (!more && !stop.stop_requested()) kLog.warn("cannot delete old history; retrying", {{"reason", more.error()}});
    interruptible_sleep(more && *more ? milliseconds(100) : retention.every, stop);
  }
}

}  // namespace cc::node
