// Deletes old history that the leader has selected (store/state/queries/queries.h: forgettable).
#include <algorithm>

#include "store/state/apply/apply_context.h"
#include "store/state/apply/change_log.h"
#include "store/state/apply/release_rows.h"
#include "store/state/cluster_clock.h"

namespace cc::state {

Result<> apply(ApplyContext& context, const log::ForgetHistory& what) {
  // Deletes only rows that the archive already had at the previous command: since then, every node knows this and reads
  // them from the archive.
  const std::uint64_t releases_until = context.cursor.archived.forgettable_release();
  const std::uint64_t audits_until = std::min(context.cursor.archived.forgettable_audit(), what.audit_until());
  for (const std::uint64_t id : what.releases()) {
    if (id <= releases_until) delete_old_release(context.db, id);
  }
  context.cursor.audit_shares.delete_until(context.db, audits_until);
  forget_gray_changes(context.db);

  for (const std::string& token : what.tokens())
    context.db.run("DELETE FROM revoked_token WHERE id = ?", token);
  for (const std::string& key : what.keys())
    context.db.run("DELETE FROM access_key WHERE id = ? AND (revoked = 1 OR expires IS NOT NULL)", key);
  if (what.keys_size() + what.tokens_size() > 0) context.cursor.changes.identity = true;
  if (what.has_elapsed_ms()) {
    advance_cluster_clock(context.db, {.elapsed = std::chrono::milliseconds(what.elapsed_ms()),
                                       .revision = context.cursor.position.revision,
                                       .audit = context.cursor.last_audit});
  }

  context.cursor.archived =
      ArchiveProgress{.used = what.archive_used(), .release = what.archived_release(), .audit = what.archived_audit()};
  context.db.run("UPDATE archived SET used = ?, release = ?, audit = ?", context.cursor.archived.used,
                 context.cursor.archived.release, context.cursor.archived.audit);
  return {};
}

}  // namespace cc::state
