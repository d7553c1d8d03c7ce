#include "server/service/configs/revisions.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "server/service/authorization.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/rollback.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

Task<Result<std::vector<state::ConfigChange>>> changes_in(Context& context, const Call& call, Revision revision) {
  CO_TRY(auto changes, co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
           return queries.changes_in(revision);
         }));
  if (changes.empty()) co_return fail(errors::RevisionWithoutVisibleChange{.revision = revision});
  co_return changes;
}

}  // namespace

Task<Result<std::vector<state::ConfigChange>>> read_revision(Context& context, const Call& call, Revision revision) {
  CO_TRYV(authorize_somewhere(context, call, Permission::read, AuditAction::revision_read));
  CO_TRY(auto changes, co_await changes_in(context, call, revision));
  const state::Visible visible = visible_to(call, Permission::read);
  const bool anonymous = call.caller->kind == identity::Caller::Kind::anonymous;
  std::erase_if(changes, [&](const auto& change) {
    const ConfigKey key = ConfigKey::of(parts_of(change.after.key_text));
    return !visible(key) || (anonymous && (change.after.secret || is_secret(context, key)));
  });
  if (changes.empty()) co_return fail(errors::RevisionWithoutVisibleChange{.revision = revision});
  for (state::ConfigChange& change : changes)
    hide_checksums(context, call, change.after);
  co_return changes;
}

Task<Result<contract::RevisionChanges>> describe_revision(Context& context, const Call& call,
                                                          contract::OfRevision which) {
  const auto changes = co_await read_revision(context, call, which.revision);
  if (!changes && changes.error().code != Code::not_found) co_return fail(changes.error());
  contract::RevisionChanges shown{.revision = which.revision, .changes = {}};
  CO_TRY(shown.gray_contents, co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
           return queries.gray_contents_in(which.revision);
         }));
  const state::Visible visible = visible_to(call, Permission::read);
  const bool anonymous = call.caller->kind == identity::Caller::Kind::anonymous;
  std::erase_if(shown.gray_contents, [&](const GrayContentInfo& gray) {
    const ConfigKey key = ConfigKey::of(parts_of(gray.key));
    return !visible(key) || (anonymous && is_secret(context, key));
  });
  if (!changes && shown.gray_contents.empty()) co_return fail(changes.error());
  if (changes) {
    for (const state::ConfigChange& change : *changes)
      shown.changes.push_back({change.after, change.before});
  }
  co_return shown;
}

Task<Result<Change>> roll_back_revision(Context& context, const Call& call, contract::RevisionToRollBack wanted) {
  if (wanted.revision == 0) co_return fail(errors::RevisionWithoutVisibleChange{.revision = wanted.revision});
  co_return co_await roll_back_configs(
      context, call,
      {.target = {.revision = wanted.revision, .force = wanted.force}, .comment = std::move(wanted.comment)});
}

}  // namespace cc::service
