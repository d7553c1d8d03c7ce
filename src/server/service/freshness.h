// A node that is behind decides nothing. Each request for a change passes ensure_fresh_state() before it reads
// anything, also its credential. propose() refuses a call that has not passed it.
//
//   CO_TRY(const Current current, co_await ensure_fresh_state(context, {authorization, address}));
//   CO_TRY(Call call, call_of(context, request, authorization));
//   current.attach_to(call);
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"

namespace cc::service {

struct RequestContext;
struct ServiceContext;

// The sender of a request, before the authentication.
struct ClientCredentials {
  std::string_view authorization{}, client_ip{};
};

// Proof that this I/O thread had every change that was acknowledged before a request arrived. It stays true if the node
// falls behind later: what it misses then is concurrent with the request, and applying decides the order.
class FreshnessProof {
 public:
  // Lets the call propose. The time that it has waited counts for its deadline.
  void attach_to(RequestContext& ctx) const;
  // Whether the leader was asked, as for a strong read.
  bool is_leader_confirmed() const { return is_confirmed_; }
  // The key that encrypted at that time: log::Command::encryption_key_id.
  const std::string& encryption_key_id() const { return encryption_key_id_; }

 private:
  friend Task<Result<FreshnessProof>> confirm_freshness_with_leader(ServiceContext& services, SteadyTime deadline);
  friend Task<Result<FreshnessProof>> ensure_fresh_state(ServiceContext& services, ClientCredentials credentials,
                                                         std::optional<SteadyTime> custom_deadline);
  friend class TestNode;
  FreshnessProof(const ServiceContext& services, SteadyTime deadline, bool confirmed = false);

  SteadyTime deadline_;
  bool is_confirmed_;
  std::string encryption_key_id_;
};

// Returns at once if this node knows that it is current. Otherwise it asks the leader, and waits for what it lacks,
// also during an election: at most `custom_deadline`, by default for the time limit of a request. A node that is left
// behind waits only for a second. Errors: unavailable, and nothing was changed. The reason can contain paths and a
// value of raft.recover, so only a sender that this node knows gets it.
Task<Result<FreshnessProof>> ensure_fresh_state(ServiceContext& services, ClientCredentials credentials,
                                                std::optional<SteadyTime> custom_deadline = std::nullopt);

// The same, but it always asks the leader, and its error always has the reason. For jobs of the leader, which can begin
// before it has applied the entries of the previous one.
Task<Result<FreshnessProof>> confirm_freshness_with_leader(ServiceContext& services, SteadyTime deadline);

// For a change that is refused before it can wait, such as by its headers: a stale node may only lack the credential,
// so its refusal is unavailable.
Error mask_stale_auth_error(const ServiceContext& services, Error error);

}  // namespace cc::service
