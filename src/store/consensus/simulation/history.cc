#include "store/consensus/simulation/history.h"

#include <algorithm>

#include <fmt/format.h>

#include "store/consensus/simulation/world.h"

namespace cc::consensus::simulation {

void History::applied(const NodeId& node, std::string_view command, const State& after, std::uint64_t step) {
  const Index index = after.applied.index;
  const auto [known, is_first] = commands_.try_emplace(index, std::string(command), after.hash);
  if (known->second.hash != after.hash || (is_first && index < newest_))
    violation(node, fmt::format("has another state at index {} than the others", index));
  if (!is_first) return;
  if (refused_.contains(known->second.text)) violation(node, fmt::format("applies {}, which was refused", command));
  applied_.emplace(command);
  newest_ = newest_by_step_[step] = index;
  ++counters.commands;
}

Index History::newest_at(std::uint64_t step) const {
  const auto later = newest_by_step_.upper_bound(step);
  return later == newest_by_step_.begin() ? 0 : std::prev(later)->second;
}

void History::restored(const NodeId& node, const State& state) {
  const auto known = commands_.find(state.applied.index);
  if (known == commands_.end() || known->second.hash != state.hash)
    violation(node, fmt::format("restores another state at index {} than the others had", state.applied.index));
  ++counters.snapshots;
}

void History::leads(const NodeId& node, Term term) {
  const auto [leader, is_first] = leaders_.try_emplace(term, node);
  if (leader->second != node) violation(node, fmt::format("leads term {} although another node led it", term));
  counters.elections += is_first;
}

void History::has_members(const NodeId& node, Index index, const Members& members) {
  const auto [known, is_first] = members_.try_emplace(index, members);
  if (known->second != members) violation(node, fmt::format("has other members at index {} than the others", index));
  counters.changes += is_first && index > 1;
}

Index History::answered(const NodeId& node, const std::string& command, const Result<std::string>& answer,
                        Index visible) {
  if (!answer) {
    if (!nothing_was_done(answer.error())) return 0;
    if (applied_.contains(command)) violation(node, fmt::format("refuses {}, which was applied", command));
    refused_.insert(command);
    return 0;
  }
  const Index index = std::stoull(*answer);
  if (*answer != result_of(index, command))
    violation(node, fmt::format("answers {} with the result of entry {}", command, *answer));
  if (visible < index) violation(node, fmt::format("acknowledges {} before it is visible there", command));
  ++counters.answers;
  return index;
}

void History::read(const NodeId& node, Index began, Index visible) {
  if (visible < began) violation(node, "answers a read without what was committed before it");
  ++counters.reads;
}

}  // namespace cc::consensus::simulation
