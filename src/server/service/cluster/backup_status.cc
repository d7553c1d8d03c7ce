#include "server/service/cluster/backup_status.h"

#include <chrono>
#include <cstdint>
#include <utility>

#include <boost/json.hpp>

#include "base/error_json.h"
#include "server/service/storage/backup_catalog.h"
#include "store/consensus/wire.h"

namespace cc::service {
namespace {

contract::BackupStatus local_backup_status(const BackupCatalog* backups) {
  return backups != nullptr ? backups->status() : contract::BackupStatus{};
}

std::optional<Timestamp> decode_backup_time(std::int64_t time_ms) {
  constexpr std::int64_t kYear10000 = 253'402'300'800'000;
  if (time_ms <= 0 || time_ms >= kYear10000) return std::nullopt;
  return Timestamp(std::chrono::milliseconds(time_ms));
}

std::optional<contract::BackupStatus> parse_backup_status(const std::string& response) {
  const auto parsed = consensus::parse_proto<peer::BackupStatusResponse>(response);
  if (!parsed) return std::nullopt;
  contract::BackupStatus status{.is_scheduled = parsed->is_scheduled(),
                                .last_success_at = decode_backup_time(parsed->last_success_at_ms())};
  if (parsed->failure().empty()) return status;
  status.failing_since = decode_backup_time(parsed->failing_since_ms());
  status.failure = error_from_json(parse_json_object_or_empty(parsed->failure()));
  if (!status.failure || !status.failing_since) return std::nullopt;
  return status;
}

}  // namespace

Task<std::optional<contract::BackupStatus>> fetch_backup_status(ServiceContext& services, NodeId leader,
                                                                SteadyTime deadline) {
  if (leader == services.raft_cluster->status().node_id) co_return local_backup_status(services.backups);
  peer::Query request;
  request.mutable_backup_status();
  const auto response =
      co_await await_log_response(services, deadline, [&](auto timeout, consensus::Log::ResponseCallback on_response) {
        services.raft_cluster->query_peer({.target_node = leader,
                                           .payload = request.SerializeAsString(),
                                           .max_response_bytes = consensus::PeerQuery::kMaxBytes},
                                          timeout, std::move(on_response));
      });
  if (!response) co_return std::nullopt;
  co_return parse_backup_status(*response);
}

std::string handle_backup_status_request(const BackupCatalog* backups) {
  const contract::BackupStatus status = local_backup_status(backups);
  peer::BackupStatusResponse response;
  response.set_is_scheduled(status.is_scheduled);
  response.set_last_success_at_ms(status.last_success_at.value_or(Timestamp{}).time_since_epoch().count());
  response.set_failing_since_ms(status.failing_since.value_or(Timestamp{}).time_since_epoch().count());
  if (status.failure) response.set_failure(boost::json::serialize(error_to_json(*status.failure)));
  return response.SerializeAsString();
}

}  // namespace cc::service
