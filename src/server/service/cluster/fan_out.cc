#include "server/service/cluster/fan_out.h"

#include <algorithm>
#include <future>
#include <optional>
#include <utility>

#include "server/service/access/key_usage.h"
#include "server/service/cluster/backup_status.h"
#include "server/service/cluster/cluster_metrics.h"
#include "server/service/cluster/status.h"
#include "server/service/context.h"
#include "server/service/instances/instance_queries.h"
#include "store/consensus/messages.h"
#include "store/consensus/wire.h"

namespace cc::service {

std::vector<std::string> peer_secret_environments(const NodeId& node, const consensus::Status& status,
                                                  const encryption::Keyring* keyring) {
  const auto server = std::ranges::find(status.members, node, &consensus::Status::MemberStatus::id);
  if (keyring == nullptr || (server != status.members.end() && server->type == consensus::MemberType::voter))
    return {std::string(encryption::kAllEnvironments)};
  const auto observer =
      std::ranges::find(keyring->observer_grants(), node.text(), &encryption::ObserverKeyGrant::node_id);
  return observer == keyring->observer_grants().end() ? std::vector<std::string>() : observer->environments;
}

Result<std::string> handle_peer_request(const FanOutDependencies& dependencies, std::string_view request,
                                        const std::vector<std::string>& peer_environments) {
  const auto parsed = consensus::parse_proto<peer::Query>(request);
  if (!parsed) return consensus::unknown_message_error();
  switch (parsed->topic_case()) {
    case peer::Query::kMembers:
      return handle_members_request(dependencies.cluster.status());
    case peer::Query::kMetrics:
      return handle_metrics_request(dependencies, parsed->metrics());
    case peer::Query::kInstances:
      return handle_instances_request(dependencies, parsed->instances(), peer_environments);
    case peer::Query::kChangedConfigs:
      return handle_changed_configs_request(dependencies, parsed->changed_configs());
    case peer::Query::kKeyUses:
      return handle_key_usage_request(dependencies, parsed->key_uses());
    case peer::Query::kBackupStatus:
      return handle_backup_status_request(dependencies.backups);
    case peer::Query::TOPIC_NOT_SET:  // also a topic of a later release
      break;
  }
  return consensus::unknown_message_error();
}

FanOut::FanOut(const ServiceContext& services, Deadline deadline, const NodeId& only_node)
    : FanOut(FanOutDependencies{.clock = services.clock,
                                .cluster = *services.raft_cluster,
                                .instances = services.instances,
                                .metrics = services.recent_metrics,
                                .key_usage = services.sessions.key_usage_tracker(),
                                .backups = services.backups},
             std::move(deadline), only_node) {}

FanOut::FanOut(const FanOutDependencies& local_dependencies, Deadline deadline, const NodeId& only_node)
    : local_sources_(local_dependencies), deadline_(std::move(deadline)) {
  consensus::Status status = local_sources_.cluster.status();
  is_reachability_known_ = has_member_progress(status);
  self_ = status.node_id;
  remaining_nodes_ = std::move(status.members);
  for (const consensus::Status::MemberStatus& member : remaining_nodes_)
    if (member.type == consensus::MemberType::observer && !member.site.empty()) sites_.insert(member.site);
  // A node that waits to be added, or was removed, has clients too.
  if (std::ranges::find(remaining_nodes_, self_, &consensus::Status::MemberStatus::id) == remaining_nodes_.end())
    remaining_nodes_.push_back({.id = self_, .address = {}, .type = consensus::MemberType::joining});
  if (!only_node.empty()) std::erase_if(remaining_nodes_, [&](const auto& member) { return member.id != only_node; });
}

std::vector<FanOut::Response> FanOut::query(const RequestFactory& make_request,
                                            const std::function<bool(const NodeId&)>& node_filter) {
  std::vector<consensus::Status::MemberStatus> servers = remaining_nodes_;
  if (node_filter) std::erase_if(servers, [&](const auto& member) { return !node_filter(member.id); });
  constexpr std::size_t kMinBytes = 64u << 10;
  const std::size_t max_bytes = std::clamp(kMaxBytesPerRound / std::max<std::size_t>(servers.size(), 1), kMinBytes,
                                           consensus::PeerQuery::kMaxBytes);
  const auto timeout = std::min<std::chrono::milliseconds>(kPeerTimeout, deadline_.remaining());
  const SteadyTime end = std::chrono::steady_clock::now() + timeout;

  std::vector<std::pair<NodeId, std::future<std::optional<Response>>>> pending;
  for (const consensus::Status::MemberStatus& server : servers) {
    std::promise<std::optional<Response>> promise;
    pending.emplace_back(server.id, promise.get_future());
    // The callback owns the promise and does not refer to this object, so it may safely run after the timeout.
    auto on_response = [&clock = local_sources_.clock, node = server.id, site = server.site,
                        sent = local_sources_.clock.wall_time(),
                        promise = std::move(promise)](Result<std::string> bytes) mutable {
      if (!bytes) return promise.set_value(std::nullopt);
      promise.set_value(Response{
          .node = node, .site = site, .payload = *std::move(bytes), .sent_at = sent, .received_at = clock.wall_time()});
    };
    std::string request = make_request(server.id, max_bytes).SerializeAsString();
    if (server.id == self_) {
      on_response(handle_peer_request(local_sources_, request, {std::string(encryption::kAllEnvironments)}));
    } else {
      local_sources_.cluster.query_peer(
          {.target_node = server.id, .payload = std::move(request), .max_response_bytes = max_bytes}, timeout,
          std::move(on_response));
    }
  }

  std::vector<Response> responses;
  for (auto& [node, future] : pending) {
    std::optional<Response> response =
        future.wait_until(end) == std::future_status::ready ? future.get() : std::nullopt;
    if (response) {
      responses.push_back(*std::move(response));
    } else {
      mark_node_missing(node);
    }
  }
  return responses;
}

void FanOut::mark_node_missing(const NodeId& node) {
  missing_nodes_.push_back(node);
  std::erase_if(remaining_nodes_, [&](const auto& member) { return member.id == node; });
}

void FanOut::skip_unreachable_nodes() {
  if (!is_reachability_known_) return;
  for (const consensus::Status::MemberStatus& server : std::vector(remaining_nodes_)) {
    if (!server.reachable && server.id != self_) mark_node_missing(server.id);
  }
}

std::vector<std::string> FanOut::missing_sites() const {
  std::vector<std::string> sites(sites_.begin(), sites_.end());
  for (const consensus::Status::MemberStatus& member : remaining_nodes_)
    std::erase(sites, member.site);
  return sites;
}

std::vector<NodeId> FanOut::missing_nodes() const {
  std::vector<NodeId> sorted = missing_nodes_;
  std::ranges::sort(sorted);
  return sorted;
}

}  // namespace cc::service
