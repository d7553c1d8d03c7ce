// A node that is behind decides nothing. Each request for a change passes await_current() before it reads anything,
// also its credential. propose() refuses a call that has not passed it.
//
//   CO_TRY(const Current current, co_await await_current(context, {authorization, address}));
//   CO_TRY(Call call, call_of(context, request, authorization));
//   current.give_to(call);
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"

namespace cc::service {

struct Call;
struct Context;

// The sender of a request, before the authentication.
struct Sender {
  std::string_view authorization{}, address{};
};

// Proof that this I/O thread had every change that was acknowledged before a request arrived. It stays true if the node
// falls behind later: what it misses then is concurrent with the request, and applying decides the order.
class Current {
 public:
  // Lets the call propose. The time that it has waited counts for its deadline.
  void give_to(Call& call) const;
  // Whether the leader was asked, as for a strong read.
  bool is_confirmed() const { return is_confirmed_; }
  // The key that encrypted at that time: log::Command::key_id.
  const std::string& key_id() const { return key_id_; }

 private:
  friend Task<Result<Current>> confirm_current(Context& context, Mono deadline);
  friend Task<Result<Current>> await_current(Context& context, Sender sender, std::optional<Mono> until);
  friend class TestNode;
  Current(const Context& context, Mono deadline, bool confirmed = false);

  Mono deadline_;
  bool is_confirmed_;
  std::string key_id_;
};

// Returns at once if this node knows that it is current. Otherwise it asks the leader, and waits for what it lacks,
// also during an election: at most `until`, by default for the time limit of a request. A node that is left behind
// waits only for a second. Errors: unavailable, and nothing was changed. The reason can contain paths and a value of
// raft.recover, so only a sender that this node knows gets it.
Task<Result<Current>> await_current(Context& context, Sender sender, std::optional<Mono> until = std::nullopt);

// The same, but it always asks the leader, and its error always has the reason. For jobs of the leader, which can begin
// before it has applied the entries of the previous one.
Task<Result<Current>> confirm_current(Context& context, Mono deadline);

// For a change that is refused before it can wait, such as by its headers: a stale node may only lack the credential,
// so its refusal is unavailable.
Error refusal_of_change(const Context& context, Error refusal);

}  // namespace cc::service
