// Reads and removes rows of the table draft.
#pragma once

#include <optional>
#include <string>

#include "model/types.h"
#include "store/state/apply/apply_context.h"
#include "store/state/sqlite/table_statements.h"

namespace cc::state {

// Without the content.
inline constexpr auto kDraftTable = make_table<Draft, 1>(
    "draft", column("key", &Draft::address), column("format", &Draft::format), column("size", &Draft::size),
    column("base_version", &Draft::base_release), column("revision", &Draft::revision), column("md5", &Draft::md5),
    column("author", &Draft::author), column("time", &Draft::time), column("secret", &Draft::secret));

// Finds a draft with its content.
std::optional<Draft> find_draft(Database& database, const std::string& address);

// Removes the draft, and writes an audit record.
void discard_draft(ApplyContext& context, const Draft& draft);

// A draft that was checked and can be saved.
struct PlannedDraft {
  ConfigAddress address;
  std::optional<Draft> before;
  Draft draft;
};
// Checks a draft without changing anything. `secret`: it makes its config secret.
Result<PlannedDraft> plan_draft(ApplyContext& context, const log::SaveDraft& op, bool secret);
// Saves the draft, and adds it to the outcome. Writes an audit record only for a new application or cluster.
void store_draft(ApplyContext& context, PlannedDraft& planned);
// The fields `before` and `after` of audit records. `before` is "" if there was no draft.
std::string describe_old_draft(const ApplyContext& context, const PlannedDraft& planned);
std::string describe_new_draft(const ApplyContext& context, const PlannedDraft& planned);

}  // namespace cc::state
