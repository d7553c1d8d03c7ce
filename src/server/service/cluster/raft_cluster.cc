#include "server/service/cluster/raft_cluster.h"

#include <algorithm>
#include <utility>

namespace cc::service {
namespace {

class LogRaftCluster final : public RaftCluster {
 public:
  explicit LogRaftCluster(consensus::Log& log) : log_(log) {}

  bool is_local_node_stale() const noexcept override { return log_.is_local_read_stale(); }
  bool is_single_node() const noexcept override { return log_.is_single_node(); }
  consensus::Status status() const override { return log_.status(); }
  void read_barrier(consensus::Log::Timeout timeout, consensus::Log::DoneCallback on_done) override {
    log_.read_barrier(timeout, std::move(on_done));
  }
  void change_membership(consensus::MembershipChange change, consensus::Log::Timeout timeout,
                         consensus::Log::DoneCallback on_done) override {
    log_.change_membership(std::move(change), timeout, std::move(on_done));
  }
  void query_peer(consensus::PeerQuery request, consensus::Log::Timeout timeout,
                  consensus::Log::ResponseCallback on_response) override {
    log_.query_peer(std::move(request), timeout, std::move(on_response));
  }

 private:
  consensus::Log& log_;
};

}  // namespace

std::unique_ptr<RaftCluster> make_raft_cluster(consensus::Log& log) {
  return std::make_unique<LogRaftCluster>(log);
}

bool has_leader(const consensus::Status& status) {
  return status.role != consensus::Role::unavailable && !status.leader_id.empty() && !status.stale &&
         status.error.empty();
}

bool is_leader_stalled(const consensus::Status& status) {
  const auto leader = std::ranges::find(status.members, status.leader_id, &consensus::Status::MemberStatus::id);
  return leader != status.members.end() && leader->stalled;
}

bool accepts_writes(const consensus::Status& status) {
  return has_leader(status) && !status.stalled && !status.left_behind && !is_leader_stalled(status);
}

bool is_out_of_sync(const consensus::Status& status) {
  return status.removed || status.catching_up || status.left_behind;
}

bool has_member_progress(const consensus::Status& status) {
  return status.role == consensus::Role::leader && !status.left_behind;
}

}  // namespace cc::service
