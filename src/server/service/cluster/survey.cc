#include "server/service/cluster/survey.h"

#include <algorithm>
#include <future>
#include <optional>
#include <utility>

#include "server/service/cluster/cluster_instances.h"
#include "server/service/cluster/cluster_metrics.h"
#include "server/service/cluster/status.h"
#include "server/service/context.h"
#include "store/consensus/messages.h"
#include "store/consensus/wire.h"

namespace cc::service {

Result<std::string> answer_question(const SurveySources& sources, std::string_view question) {
  const auto in = consensus::parse_as<peer::Question>(question);
  if (!in) return consensus::not_understood();
  switch (in->topic_case()) {
    case peer::Question::kMembers:
      return answer_about_members(sources.group.status());
    case peer::Question::kMetrics:
      return answer_about_metrics(sources, in->metrics());
    case peer::Question::kInstances:
      return answer_about_instances(sources, in->instances());
    case peer::Question::kInstanceCounts:
      return answer_about_instance_counts(sources, in->instance_counts());
    case peer::Question::TOPIC_NOT_SET:  // also a topic of a later release
      break;
  }
  return consensus::not_understood();
}

Survey::Survey(const Context& context, Deadline until, const NodeId& only)
    : group_(*context.group),
      own_{.clock = context.clock, .group = group_, .instances = context.instances, .metrics = context.recent_metrics},
      until_(std::move(until)) {
  consensus::Status status = group_.status();
  self_ = status.node_id;
  remaining_ = std::move(status.servers);
  // A node that waits to be added, or was removed, has clients too.
  if (std::ranges::find(remaining_, self_, &consensus::Status::Server::id) == remaining_.end())
    remaining_.push_back({.id = self_, .address = {}, .membership = consensus::Membership::joining});
  if (!only.empty()) std::erase_if(remaining_, [&](const auto& each) { return each.id != only; });
}

std::vector<Survey::Answer> Survey::ask(const QuestionFor& question_for) {
  constexpr std::size_t kLeastBytes = 16u << 10;
  const std::size_t max = std::clamp(kBytesOfRound / std::max<std::size_t>(remaining_.size(), 1), kLeastBytes,
                                     consensus::PeerQuestion::kMaxBytes);
  const auto timeout = std::min<std::chrono::milliseconds>(kTimeout, until_.left());
  const Mono end = std::chrono::steady_clock::now() + timeout;

  std::vector<std::pair<NodeId, std::future<std::optional<Answer>>>> asked;
  for (const consensus::Status::Server& server : remaining_) {
    std::promise<std::optional<Answer>> promise;
    asked.emplace_back(server.id, promise.get_future());
    auto keep = [&clock = own_.clock, node = server.id, site = server.site,
                 promise = std::move(promise)](Result<std::string> bytes) mutable {
      if (!bytes) return promise.set_value(std::nullopt);
      promise.set_value(Answer{.node = node, .site = site, .bytes = *std::move(bytes), .received = clock.wall()});
    };
    std::string question = question_for(server.id, max).SerializeAsString();
    if (server.id == self_) {
      keep(answer_question(own_, question));
    } else {
      group_.call({.to = server.id, .bytes = std::move(question), .max_answer_bytes = max}, timeout, std::move(keep));
    }
  }

  std::vector<Answer> answers;
  for (auto& [node, future] : asked) {
    std::optional<Answer> answer = future.wait_until(end) == std::future_status::ready ? future.get() : std::nullopt;
    if (answer) {
      answers.push_back(*std::move(answer));
    } else {
      give_up(node);
    }
  }
  return answers;
}

void Survey::finished(const NodeId& node) {
  std::erase_if(remaining_, [&](const auto& each) { return each.id == node; });
}

void Survey::give_up(const NodeId& node) {
  missing_.push_back(node);
  finished(node);
}

std::vector<NodeId> Survey::missing() const {
  std::vector<NodeId> sorted = missing_;
  std::ranges::sort(sorted);
  return sorted;
}

}  // namespace cc::service
