// Asks all nodes for what each has only in its own memory: docs/decisions/0045-any-node-answers-for-the-cluster.md.
// Questions and answers are declared in proto/peer.proto.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "base/clock.h"
#include "base/result.h"
#include "model/node_id.h"
#include "server/service/cluster/raft_group.h"

namespace cc::peer {
class Question;
}  // namespace cc::peer

namespace cc::sealing {
class Keyring;
}  // namespace cc::sealing

namespace cc::service {

class Instances;
class KeyUses;
class RecentMetrics;
struct Context;

// The thread-safe parts of a node from which it answers.
struct SurveySources {
  const Clock& clock;
  RaftGroup& group;
  const Instances* instances = nullptr;    // null: it has none
  const RecentMetrics* metrics = nullptr;  // likewise
  const KeyUses* key_uses = nullptr;       // likewise
};
// The environments whose secrets this node knows the other one to have; sealing::kAllEnvironments stands for all.
// `keyring`: null if contents are not encrypted.
std::vector<std::string> environments_served_by(const NodeId& node, const consensus::Status& status,
                                                const sealing::Keyring* keyring);
// The consensus::Log::Responder of a node. It checks no permissions: the node that asks has done that. `served`:
// environments_served_by() that node.
Result<std::string> answer_question(const SurveySources& sources, std::string_view question,
                                    const std::vector<std::string>& served);

// The questions of one request, in one or more rounds. It blocks: use it on a worker for Work::survey, or in a job.
class Survey {
 public:
  static constexpr std::chrono::seconds kTimeout{2};      // for one round
  static constexpr std::size_t kBytesOfRound = 1u << 20;  // the answers of all nodes together

  // Of all members, or of `only` this one.
  Survey(const Context& context, Deadline until, const NodeId& only = {});
  Survey(const SurveySources& own, Deadline until, const NodeId& only = {});

  struct Answer {
    NodeId node;
    std::string site;
    std::string bytes{};
    Wall asked{}, received{};  // by this node's clock. Answers contain ages instead of times, because clocks differ
  };
  // `max_bytes`: the share of this node's answer.
  using QuestionFor = std::function<peer::Question(const NodeId& node, std::size_t max_bytes)>;
  // Asks the remaining nodes at the same time, this one too; with `is_asked`, only some of them. A node that does not
  // answer becomes missing.
  std::vector<Answer> ask(const QuestionFor& question_for, const std::function<bool(const NodeId&)>& is_asked = {});

  bool has_remaining() const { return !remaining_.empty(); }
  void give_up(const NodeId& node);     // it is missing, and is not asked again
  void give_up_unreachable();           // the same for the nodes that this one, as the leader, has not heard from
  std::vector<NodeId> missing() const;  // sorted

 private:
  const SurveySources own_;
  const Deadline until_;
  NodeId self_;
  bool knows_reachable_ = false;
  std::vector<consensus::Status::Server> remaining_;
  std::vector<NodeId> missing_;
};

}  // namespace cc::service
