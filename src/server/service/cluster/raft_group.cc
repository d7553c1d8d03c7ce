#include "server/service/cluster/raft_group.h"

#include <algorithm>
#include <utility>

namespace cc::service {
namespace {

class GroupOfLog final : public RaftGroup {
 public:
  explicit GroupOfLog(consensus::Log& log) : log_(log) {}

  bool stale() const noexcept override { return log_.stale(); }
  bool alone() const noexcept override { return log_.alone(); }
  consensus::Status status() const override { return log_.status(); }
  void read_barrier(consensus::Log::Timeout timeout, consensus::Log::Then then) override {
    log_.read_barrier(timeout, std::move(then));
  }
  void change(consensus::Change change, consensus::Log::Timeout timeout, consensus::Log::Then then) override {
    log_.change(std::move(change), timeout, std::move(then));
  }
  void call(consensus::PeerQuestion question, consensus::Log::Timeout timeout, consensus::Log::Answer answer) override {
    log_.call(std::move(question), timeout, std::move(answer));
  }

 private:
  consensus::Log& log_;
};

}  // namespace

std::unique_ptr<RaftGroup> group_of(consensus::Log& log) {
  return std::make_unique<GroupOfLog>(log);
}

bool follows_a_leader(const consensus::Status& status) {
  return status.role != consensus::Role::unavailable && !status.leader_id.empty() && !status.stale &&
         status.error.empty();
}

bool is_leader_stalled(const consensus::Status& status) {
  const auto leader = std::ranges::find(status.servers, status.leader_id, &consensus::Status::Server::id);
  return leader != status.servers.end() && leader->stalled;
}

bool takes_changes(const consensus::Status& status) {
  return follows_a_leader(status) && !status.stalled && !status.left_behind && !is_leader_stalled(status);
}

bool misses_changes(const consensus::Status& status) {
  return status.removed || status.catching_up || status.left_behind;
}

bool knows_members(const consensus::Status& status) {
  return status.role == consensus::Role::leader && !status.left_behind;
}

}  // namespace cc::service
