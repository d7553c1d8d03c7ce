#include "server/service/freshness.h"

#include <algorithm>
#include <utility>

#include "model/errors.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/context.h"
#include "server/service/errors.h"

namespace cc::service {
namespace {

// A change is acknowledged when the leader has it, and the nodes of the site that received it have it or are stale
// (decision 0046). So a lease proves nothing about the changes of other sites.
bool is_known_fresh(const RaftCluster& cluster) {
  if (cluster.is_single_node()) return true;
  if (cluster.is_local_node_stale()) return false;
  const consensus::Status status = cluster.status();
  // An observer without a site is a site of its own.
  const auto is_in_first_site = [&](const consensus::Status::MemberStatus& server) {
    return server.site == status.members.front().site &&
           (!server.site.empty() || server.type != consensus::MemberType::observer);
  };
  return status.role == consensus::Role::leader || std::ranges::all_of(status.members, is_in_first_site);
}

bool has_valid_credentials(ServiceContext& services, const ClientCredentials& credentials) {
  return !credentials.authorization_header.empty() &&
         services.sessions.get_or_create(services.user_directory, credentials.authorization_header,
                                         credentials.client_ip, services.clock.wall_time());
}

Error mark_not_applied(Error error) {
  error.details_json = consensus::kNotAppliedErrorDetails;
  return std::move(error).with_advice(errors::NothingWasChanged{});
}

}  // namespace

FreshnessProof::FreshnessProof(const ServiceContext& services, SteadyTime deadline, bool confirmed)
    : deadline_(deadline),
      is_confirmed_(confirmed),
      encryption_key_id_(services.keyring ? services.keyring->latest_key_id() : "") {}

void FreshnessProof::attach_to(RequestContext& ctx) const {
  ctx.freshness = *this;
  ctx.deadline = std::min(ctx.deadline, deadline_);
}

Task<Result<FreshnessProof>> ensure_fresh_state(ServiceContext& services, ClientCredentials credentials,
                                                std::optional<SteadyTime> deadline_override) {
  const SteadyTime deadline = deadline_override.value_or(services.clock.now() + services.request_timeout);
  if (is_known_fresh(*services.raft_cluster)) co_return FreshnessProof(services, deadline);
  Result<FreshnessProof> proof = co_await confirm_freshness_with_leader(services, deadline);
  if (proof || has_valid_credentials(services, credentials)) co_return proof;
  co_return fail(mark_not_applied(errors::NodeMayBeBehind{}));
}

Task<Result<FreshnessProof>> confirm_freshness_with_leader(ServiceContext& services, SteadyTime deadline) {
  Result<> barrier = co_await await_read_barrier(services, deadline, LogWaitAbortPolicy::if_lagging);
  if (barrier) co_return FreshnessProof(services, deadline, true);
  // Never fail with timeout, which would leave the client unsure whether its change was made.
  const bool is_unavailable = barrier.error().code == Code::unavailable;
  co_return fail(mark_not_applied(is_unavailable ? std::move(barrier).error() : Error(errors::NodeMayBeBehind{})));
}

Error mask_auth_error_if_stale(const ServiceContext& services, Error error) {
  if (error.code != Code::unauthenticated || services.raft_cluster->is_single_node() ||
      !services.raft_cluster->is_local_node_stale())
    return error;
  return mark_not_applied(errors::NodeMayBeBehind{});
}

}  // namespace cc::service
