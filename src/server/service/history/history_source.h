// Reads old releases and audit records from the node's own state and, if there is one, the archive.
//
//   CO_TRY(auto found, co_await query_history(services, ctx, WorkKind::query, [&](const HistorySource& source) {
//     return source.list_releases(address, page);
//   }));
#pragma once

#include <utility>
#include <vector>

#include "contract/configs/compare.h"
#include "server/archive/archive.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/concealment.h"

namespace cc::service {

using archive::QueryResult;

// Returns true if the commit with this revision and time happened at or before `as_of`.
bool is_committed_as_of(Revision revision, Timestamp committed_at, const contract::PointInTime& as_of);
// Like is_committed_as_of(), for a release or tombstone.
bool is_published_as_of(const ReleaseInfo& release, const contract::PointInTime& as_of);

// Fails with not_found if `scope` may have had configs at `as_of` that have since been purged (see the setting
// history.age).
Result<> check_tombstones_retained(const state::Queries& queries, const std::string& scope,
                                   const contract::PointInTime& as_of);

// The queries block, so use this on a worker, normally through query_history().
class HistorySource {
 public:
  // The arguments must outlive it. `archive` and `keyring` may be null.
  HistorySource(const identity::Caller& caller, const state::Queries& local_queries, archive::Archive* archive,
                const encryption::Keyring* keyring, const Deadline& deadline)
      : caller_(caller),
        local_queries_(local_queries),
        archive_(archive),
        keyring_(keyring),
        deadline_(deadline),
        concealer_(local_queries, keyring) {}

  // Like state::Queries, but contents are decrypted, and their secrets concealed (see Concealer). Loading an
  // imported release requires a role, because the source product did not show its history without a login.
  Result<QueryResult<Page<ReleaseInfo>>> list_releases(const ConfigAddress& address, const PageRequest& page) const;
  Result<QueryResult<ReleasePtr>> load_release(const ConfigAddress& address, ReleaseNumber release_number) const;
  Result<QueryResult<Page<AuditRecord>>> list_audit_records(const AuditFilter& filter, const PageRequest& page) const;

  enum class HistoryGapPolicy : unsigned char { ignore, reject };
  // Returns the release that was published at `as_of`, or 0 if the config did not exist. Fails with not_found if the
  // history does not reach back that far. With HistoryGapPolicy::reject, also fails if a later restore may have dropped
  // that release, or if an imported history starts after `as_of`.
  Result<ReleaseNumber> release_number_at(const ConfigAddress& address, const contract::PointInTime& as_of,
                                          HistoryGapPolicy gap_policy = HistoryGapPolicy::ignore) const;

  // Returns the unpublished edit of a change, as in state::Queries::get_edit_content(). Fails with not_found if there
  // is none or it was purged.
  Result<ReleasePtr> load_edit_content(const ConfigAddress& address, ChangeNumber change) const;
  // Returns the changes that are in progress or were stopped, each with only its edit of this config, latest first.
  // Includes at least the edits that are based on the releases from `first_release` to `last_release`.
  Result<std::vector<Change>> list_unpublished_changes(const ConfigAddress& address, ReleaseNumber first_release,
                                                       ReleaseNumber last_release) const;
  // Loads the draft and passes it through reveal_draft() and the Concealer.
  Result<Draft> load_draft(const RequestContext& ctx, const ConfigAddress& address, bool is_config_secret) const;

  Concealer& concealer() const { return concealer_; }
  const state::Queries& local_queries() const { return local_queries_; }
  const Deadline& deadline() const { return deadline_; }

 private:
  Result<ReleasePtr> decrypt(ReleasePtr stored) const;

  const identity::Caller& caller_;
  const state::Queries& local_queries_;
  archive::Archive* archive_;
  const encryption::Keyring* keyring_;
  const Deadline& deadline_;
  mutable Concealer concealer_;
};

// Runs `query` on a worker of type `kind`. With an archive, it uses WorkKind::archive_query instead, so that a slow
// database cannot block local queries. Scans stay in their own pool, so that they do not tie up those threads.
template <class Query>
Task<std::invoke_result_t<Query&, const HistorySource&>> query_history(ServiceContext& services,
                                                                       const RequestContext& ctx, WorkKind kind,
                                                                       Query query) {
  const WorkKind work = services.archive != nullptr && kind != WorkKind::scan ? WorkKind::archive_query : kind;
  co_return co_await run_on_worker(services, ctx, work, [&, keyring = services.keyring](const Deadline& deadline) {
    const state::Queries local_queries = services.queries.with_deadline(deadline);
    return query(HistorySource(*ctx.caller, local_queries, services.archive, keyring.get(), deadline));
  });
}

}  // namespace cc::service
