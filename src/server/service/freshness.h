// Prevents a lagging node from making decisions on stale data. Every write request must pass ensure_fresh_state()
// before it reads any state, even to authenticate. propose() rejects requests that have not.
//
//   CO_TRY(const FreshnessProof proof, co_await ensure_fresh_state(services, {authorization, client_ip}));
//   ... authenticate and create the RequestContext ...
//   proof.attach_to(ctx);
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

// The credentials of a request that has not been authenticated yet.
struct ClientCredentials {
  std::string_view authorization_header{}, client_ip{};
};

// Proof that this I/O thread had every change that was acknowledged before a request arrived. It stays true if the node
// falls behind later: what it misses then is concurrent with the request, and applying decides the order.
class FreshnessProof {
 public:
  // Allows `ctx` to propose commands. Caps its deadline, so that the time spent waiting for the proof counts.
  void attach_to(RequestContext& ctx) const;
  // Returns true if the proof came from a read barrier, as for a strong read.
  bool is_leader_confirmed() const { return is_confirmed_; }
  // Returns the ID of the latest encryption key at the time of the proof, for log::Command::encryption_key_id.
  const std::string& encryption_key_id() const { return encryption_key_id_; }

 private:
  friend Task<Result<FreshnessProof>> confirm_freshness_with_leader(ServiceContext& services, SteadyTime deadline);
  friend Task<Result<FreshnessProof>> ensure_fresh_state(ServiceContext& services, ClientCredentials credentials,
                                                         std::optional<SteadyTime> deadline_override);
  friend class TestNode;
  FreshnessProof(const ServiceContext& services, SteadyTime deadline, bool confirmed = false);

  SteadyTime deadline_;
  bool is_confirmed_;
  std::string encryption_key_id_;
};

// Returns immediately if this node knows that it is up to date. Otherwise contacts the leader and waits to catch up,
// even through an election, until `deadline_override` (by default, the request timeout). A node that has been left
// behind waits only one second.
//
// Fails with unavailable, marked as not applied. The detailed cause can contain paths and a value for raft.recover, so
// it is only returned if `credentials` are valid.
Task<Result<FreshnessProof>> ensure_fresh_state(ServiceContext& services, ClientCredentials credentials,
                                                std::optional<SteadyTime> deadline_override = std::nullopt);

// Like ensure_fresh_state(), but always uses a read barrier and does not hide the cause of a failure. Used by leader
// jobs, which can start before the previous leader's entries have been applied.
Task<Result<FreshnessProof>> confirm_freshness_with_leader(ServiceContext& services, SteadyTime deadline);

// Converts unauthenticated to unavailable if this node is stale, since it may simply not have the credential yet. Used
// for writes that are rejected before they can wait to catch up, for example based on their headers.
Error mask_auth_error_if_stale(const ServiceContext& services, Error error);

}  // namespace cc::service
