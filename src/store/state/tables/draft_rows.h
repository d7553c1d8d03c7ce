// Reads and writes the table `draft`.
#pragma once

#include <optional>
#include <string>

#include "model/types.h"
#include "store/state/apply/apply_context.h"
#include "store/state/sqlite/table_statements.h"

namespace cc::state {

// Omits the content, which is read separately.
inline constexpr auto kDraftTable = make_table<Draft, 1>(
    "draft", column("key", &Draft::address), column("format", &Draft::format), column("size", &Draft::size_bytes),
    column("base_version", &Draft::base_release), column("revision", &Draft::revision), column("md5", &Draft::md5),
    column("author", &Draft::author), column("time", &Draft::saved_at), column("secret", &Draft::secret));

// Finds a draft with its content.
std::optional<Draft> find_draft(Database& database, const std::string& address);

// Removes the draft, and writes an audit record.
void discard_draft(ApplyContext& context, const Draft& draft);

// A draft that was checked and can be saved.
struct PlannedDraft {
  ConfigAddress address;
  std::optional<Draft> previous_draft;
  Draft draft;
  bool continues_promotions = true;  // whether it is an edit of `previous_draft`; see apply/promotion_rows.h
};
// Validates a draft without changing anything. With `is_secret`, publishing the draft makes its config secret.
Result<PlannedDraft> plan_draft(ApplyContext& context, const log::SaveDraft& op, bool is_secret);
// Saves the draft and adds it to the outcome. Audits a newly created application; the caller audits the draft itself.
void store_draft(ApplyContext& context, PlannedDraft& planned_draft);
// Audits a stored draft. The comma-separated JSON `members` are appended to its description.
void audit_draft(ApplyContext& context, AuditAction action, const PlannedDraft& planned_draft,
                 const std::string& members = {});

}  // namespace cc::state
