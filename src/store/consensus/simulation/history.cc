#include "store/consensus/simulation/history.h"

#include <algorithm>

#include <fmt/format.h>

#include "store/consensus/simulation/world.h"

namespace cc::consensus::simulation {

void History::record_apply(const NodeId& node, std::string_view command, const AppliedState& new_state,
                           std::uint64_t step) {
  const Index index = new_state.position.index;
  const auto [known, is_first] = commands_.try_emplace(index, std::string(command), new_state.hash);
  if (known->second.hash != new_state.hash || (is_first && index < max_applied_index_))
    throw_violation(node, fmt::format("has another state at index {} than the others", index));
  if (!is_first) return;
  if (rejected_commands_.contains(known->second.text))
    throw_violation(node, fmt::format("applies {}, which was refused", command));
  applied_commands_.emplace(command);
  max_applied_index_ = max_applied_index_by_step_[step] = index;
  ++event_counts.commands;
}

Index History::max_applied_index_at(std::uint64_t step) const {
  const auto later = max_applied_index_by_step_.upper_bound(step);
  return later == max_applied_index_by_step_.begin() ? 0 : std::prev(later)->second;
}

void History::record_restore(const NodeId& node, const AppliedState& state) {
  const auto known = commands_.find(state.position.index);
  if (known == commands_.end() || known->second.hash != state.hash)
    throw_violation(node, fmt::format("restores another state at index {} than the others had", state.position.index));
  ++event_counts.snapshots;
}

void History::record_leader(const NodeId& node, Term term) {
  const auto [leader, is_first] = leaders_.try_emplace(term, node);
  if (leader->second != node) throw_violation(node, fmt::format("leads term {} although another node led it", term));
  event_counts.elections += is_first;
}

void History::record_members(const NodeId& node, Index index, const MemberList& members) {
  const auto [known, is_first] = members_.try_emplace(index, members);
  if (known->second != members)
    throw_violation(node, fmt::format("has other members at index {} than the others", index));
  event_counts.membership_changes += is_first && index > 1;
}

Index History::record_response(const NodeId& node, const std::string& command, const Result<std::string>& response,
                               Index visible_index) {
  if (!response) {
    if (!is_definitely_not_applied(response.error())) return 0;
    if (applied_commands_.contains(command))
      throw_violation(node, fmt::format("refuses {}, which was applied", command));
    rejected_commands_.insert(command);
    return 0;
  }
  const Index index = std::stoull(*response);
  if (*response != expected_apply_result(index, command))
    throw_violation(node, fmt::format("answers {} with the result of entry {}", command, *response));
  if (visible_index < index) throw_violation(node, fmt::format("acknowledges {} before it is visible there", command));
  ++event_counts.responses;
  return index;
}

void History::record_read(const NodeId& node, Index max_applied_at_start, Index visible_index) {
  if (visible_index < max_applied_at_start)
    throw_violation(node, "answers a read without what was committed before it");
  ++event_counts.reads;
}

}  // namespace cc::consensus::simulation
