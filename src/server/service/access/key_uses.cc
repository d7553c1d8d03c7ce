#include "server/service/access/key_uses.h"

#include <algorithm>
#include <utility>

#include "server/service/cluster/instance_wire.h"
#include "server/service/cluster/survey.h"
#include "store/consensus/wire.h"

namespace cc::service {

void KeyUses::note(std::string_view id, Wall now) {
  now = std::chrono::floor<std::chrono::seconds>(now);
  const std::lock_guard lock(mutex_);
  if (const auto known = last_.find(id); known != last_.end()) {
    known->second = now;
    return;
  }
  if (last_.size() >= forget_at_) {
    // The leader has stored them long ago.
    std::erase_if(last_, [&](const auto& each) { return now - each.second > std::chrono::days(1); });
    forget_at_ = std::max(kFewKeys, 2 * last_.size());
  }
  last_.emplace(std::string(id), now);
}

Wall KeyUses::last(std::string_view id) const {
  const std::lock_guard lock(mutex_);
  const auto known = last_.find(id);
  return known == last_.end() ? Wall{} : known->second;
}

std::vector<Wall> survey_key_uses(Survey& survey, const std::vector<std::string>& ids) {
  constexpr std::size_t kKeysOfQuestion = 1000;  // the answer fits into the smallest share of a node
  std::vector<Wall> last(ids.size());
  for (std::size_t first = 0; first < ids.size(); first += kKeysOfQuestion) {
    const std::size_t count = std::min(kKeysOfQuestion, ids.size() - first);
    peer::Question question;
    for (std::size_t i = 0; i < count; ++i)
      question.mutable_key_uses()->add_ids(ids[first + i]);
    for (const Survey::Answer& answer : survey.ask([&](const NodeId&, std::size_t) { return question; })) {
      const auto in = consensus::parse_as<peer::KeyUsesAnswer>(answer.bytes);
      if (!in || std::cmp_not_equal(in->ages_size(), count)) {
        survey.give_up(answer.node);
        continue;
      }
      for (std::size_t i = 0; i < count; ++i) {
        // Nodes note whole seconds. Rounding removes the delay of the answer, so that one use always has the same time.
        const Wall used =
            std::chrono::round<std::chrono::seconds>(time_of_age(in->ages(static_cast<int>(i)), answer.received));
        last[first + i] = std::max(last[first + i], std::min(used, answer.received));
      }
    }
  }
  return last;
}

std::string answer_about_key_uses(const SurveySources& sources, const peer::KeyUsesQuestion& question) {
  const Wall now = sources.clock.wall();
  peer::KeyUsesAnswer out;
  for (const std::string& id : question.ids())
    out.add_ages(sources.key_uses == nullptr ? 0 : age_of_time(sources.key_uses->last(id), now));
  return out.SerializeAsString();
}

}  // namespace cc::service
