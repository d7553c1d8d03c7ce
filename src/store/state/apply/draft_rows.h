// Reads and removes rows of the table draft.
#pragma once

#include <optional>
#include <string>

#include "model/types.h"
#include "store/state/apply/apply_context.h"
#include "store/state/sqlite/columns.h"

namespace cc::state {

// Without the content.
inline constexpr auto kDraftTable = table_of<Draft, 1>(
    "draft", column("key", &Draft::key), column("format", &Draft::format), column("size", &Draft::size),
    column("base_version", &Draft::base_version), column("revision", &Draft::revision), column("md5", &Draft::md5),
    column("author", &Draft::author), column("time", &Draft::time), column("secret", &Draft::secret));

// Finds a draft with its content.
std::optional<Draft> find_draft(Database& database, const std::string& key);

// Removes the draft, and writes an audit record.
void discard(ApplyContext& context, const Draft& draft);

// A draft that was checked and can be saved.
struct PlannedDraft {
  ConfigKey key;
  std::optional<Draft> before;
  Draft draft;
};
// Checks a draft without changing anything. `secret`: it makes its config secret.
Result<PlannedDraft> plan_draft(ApplyContext& context, const log::SaveDraft& what, bool secret);
// Saves the draft, and adds it to the outcome. Writes an audit record only for a new application or cluster.
void store(ApplyContext& context, PlannedDraft& planned);
// The fields `before` and `after` of audit records. `before` is "" if there was no draft.
std::string describe_before(const ApplyContext& context, const PlannedDraft& planned);
std::string describe_after(const ApplyContext& context, const PlannedDraft& planned);

}  // namespace cc::state
