// Source of the history: old releases and audit records. Combines the archive, if there is one, with the node's own
// state.
//
//   CO_TRY(auto page, co_await query_history(context, call, WorkKind::query,
//                                       [&](const HistorySource& source) { return source.history(key, page); }));
#pragma once

#include <utility>
#include <vector>

#include "contract/configs/compare.h"
#include "server/archive/archive.h"
#include "server/service/run_on_worker.h"

namespace cc::service {

using archive::QueryResult;

// Whether the commit with this revision and time was made by then.
bool is_committed_as_of(Revision revision, Timestamp time, const contract::PointInTime& as_of);
// The same for a release or tombstone.
bool is_published_as_of(const ReleaseInfo& release, const contract::PointInTime& as_of);

// not_found if `scope` may have had configs at that time that the nodes have forgotten since (history.age).
Result<> check_tombstones_retained(const state::Queries& queries, const std::string& scope,
                                   const contract::PointInTime& as_of);

class HistorySource {
 public:
  // The arguments must outlive it. `archive` and `keyring` may be null.
  HistorySource(const identity::Caller& caller, const state::Queries& local_queries, archive::Archive* archive,
                const encryption::Keyring* keyring, const Deadline& deadline)
      : caller_(caller), local_queries_(local_queries), archive_(archive), keyring_(keyring), deadline_(deadline) {}

  // Like state::Queries, with contents decrypted. A content is also secret if its config is secret now.
  // Imported releases need a role: the other product showed its history to nobody without a login.
  Result<QueryResult<Page<ReleaseInfo>>> list_releases(const ConfigAddress& address, const PageRequest& page) const;
  Result<QueryResult<ReleasePtr>> load_release(const ConfigAddress& address, ReleaseNumber release_number) const;
  Result<QueryResult<Page<AuditRecord>>> list_audit_records(const AuditFilter& filter, const PageRequest& page) const;

  // The version that the config had then; 0: it did not exist. not_found if the history does not reach back so far.
  // `reject`: also if a later restore has dropped versions, of which one may have been published then, or if
  // an imported history begins after that time.
  enum class GapPolicy : unsigned char { ignore, reject };
  Result<ReleaseNumber> release_number_at(const ConfigAddress& address, const contract::PointInTime& as_of,
                                          GapPolicy gap_policy = GapPolicy::ignore) const;

  // The content that a gray release got in this revision. not_found if there is none, or if it is no longer kept.
  Result<ReleasePtr> load_gray_content(const ConfigAddress& address, Revision revision) const;
  // Latest first. At least those that are based on the releases `first_release` to `last_release`.
  Result<std::vector<GrayContentInfo>> list_gray_contents(const ConfigAddress& address, ReleaseNumber first_release,
                                                          ReleaseNumber last_release) const;
  // See open_draft().
  Result<Draft> load_draft(const RequestContext& ctx, const ConfigAddress& address, bool is_config_secret) const;

  const state::Queries& local_queries() const { return local_queries_; }
  const Deadline& deadline() const { return deadline_; }

 private:
  Result<ReleasePtr> decrypt(ReleasePtr stored) const;

  const identity::Caller& caller_;
  const state::Queries& local_queries_;
  archive::Archive* archive_;
  const encryption::Keyring* keyring_;
  const Deadline& deadline_;
};

// `kind`: type of work when there is no archive. With one, the query uses separate threads, so that a slow database
// does not block queries of the node's own state. Long work stays in its pool, so that it does not take those threads.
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
