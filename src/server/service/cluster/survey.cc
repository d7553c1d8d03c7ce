#include "server/service/cluster/survey.h"

#include <algorithm>
#include <future>
#include <optional>
#include <utility>

#include "server/service/access/key_uses.h"
#include "server/service/cluster/cluster_instances.h"
#include "server/service/cluster/cluster_metrics.h"
#include "server/service/cluster/status.h"
#include "server/service/context.h"
#include "store/consensus/messages.h"
#include "store/consensus/wire.h"

namespace cc::service {

std::vector<std::string> environments_served_by(const NodeId& node, const consensus::Status& status,
                                                const sealing::Keyring* keyring) {
  const auto server = std::ranges::find(status.servers, node, &consensus::Status::Server::id);
  if (keyring == nullptr || (server != status.servers.end() && server->membership == consensus::Membership::voter))
    return {std::string(sealing::kAllEnvironments)};
  const auto observer = std::ranges::find(keyring->observers(), node.text(), &sealing::Observer::node);
  return observer == keyring->observers().end() ? std::vector<std::string>() : observer->environments;
}

Result<std::string> answer_question(const SurveySources& sources, std::string_view question,
                                    const std::vector<std::string>& served) {
  const auto in = consensus::parse_as<peer::Question>(question);
  if (!in) return consensus::not_understood();
  switch (in->topic_case()) {
    case peer::Question::kMembers:
      return answer_about_members(sources.group.status());
    case peer::Question::kMetrics:
      return answer_about_metrics(sources, in->metrics());
    case peer::Question::kInstances:
      return answer_about_instances(sources, in->instances(), served);
    case peer::Question::kChangedConfigs:
      return answer_about_changed_configs(sources, in->changed_configs());
    case peer::Question::kKeyUses:
      return answer_about_key_uses(sources, in->key_uses());
    case peer::Question::TOPIC_NOT_SET:  // also a topic of a later release
      break;
  }
  return consensus::not_understood();
}

Survey::Survey(const Context& context, Deadline until, const NodeId& only)
    : Survey(SurveySources{.clock = context.clock,
                           .group = *context.group,
                           .instances = context.instances,
                           .metrics = context.recent_metrics,
                           .key_uses = context.sessions.key_uses()},
             std::move(until), only) {}

Survey::Survey(const SurveySources& own, Deadline until, const NodeId& only) : own_(own), until_(std::move(until)) {
  consensus::Status status = own_.group.status();
  knows_reachable_ = knows_members(status);
  self_ = status.node_id;
  remaining_ = std::move(status.servers);
  // A node that waits to be added, or was removed, has clients too.
  if (std::ranges::find(remaining_, self_, &consensus::Status::Server::id) == remaining_.end())
    remaining_.push_back({.id = self_, .address = {}, .membership = consensus::Membership::joining});
  if (!only.empty()) std::erase_if(remaining_, [&](const auto& each) { return each.id != only; });
}

std::vector<Survey::Answer> Survey::ask(const QuestionFor& question_for,
                                        const std::function<bool(const NodeId&)>& is_asked) {
  std::vector<consensus::Status::Server> servers = remaining_;
  if (is_asked) std::erase_if(servers, [&](const auto& each) { return !is_asked(each.id); });
  constexpr std::size_t kLeastBytes = 16u << 10;
  const std::size_t max = std::clamp(kBytesOfRound / std::max<std::size_t>(servers.size(), 1), kLeastBytes,
                                     consensus::PeerQuestion::kMaxBytes);
  const auto timeout = std::min<std::chrono::milliseconds>(kTimeout, until_.left());
  const Mono end = std::chrono::steady_clock::now() + timeout;

  std::vector<std::pair<NodeId, std::future<std::optional<Answer>>>> asked;
  for (const consensus::Status::Server& server : servers) {
    std::promise<std::optional<Answer>> promise;
    asked.emplace_back(server.id, promise.get_future());
    auto keep = [&clock = own_.clock, node = server.id, site = server.site, sent = own_.clock.wall(),
                 promise = std::move(promise)](Result<std::string> bytes) mutable {
      if (!bytes) return promise.set_value(std::nullopt);
      promise.set_value(
          Answer{.node = node, .site = site, .bytes = *std::move(bytes), .asked = sent, .received = clock.wall()});
    };
    std::string question = question_for(server.id, max).SerializeAsString();
    if (server.id == self_) {
      keep(answer_question(own_, question, {std::string(sealing::kAllEnvironments)}));
    } else {
      own_.group.call({.to = server.id, .bytes = std::move(question), .max_answer_bytes = max}, timeout,
                      std::move(keep));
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

void Survey::give_up(const NodeId& node) {
  missing_.push_back(node);
  std::erase_if(remaining_, [&](const auto& each) { return each.id == node; });
}

void Survey::give_up_unreachable() {
  if (!knows_reachable_) return;
  for (const consensus::Status::Server& server : std::vector(remaining_)) {
    if (!server.reachable && server.id != self_) give_up(server.id);
  }
}

std::vector<NodeId> Survey::missing() const {
  std::vector<NodeId> sorted = missing_;
  std::ranges::sort(sorted);
  return sorted;
}

}  // namespace cc::service
