// Source of the history: old releases and audit records. Combines the archive, if there is one, with the node's own
// state.
//
//   CO_TRY(auto page, co_await query_history(context, call, Work::query,
//                                       [&](const HistorySource& source) { return source.history(key, page); }));
#pragma once

#include <utility>
#include <vector>

#include "contract/configs/compare.h"
#include "server/archive/archive.h"
#include "server/service/on_worker.h"

namespace cc::service {

using archive::Answer;

// Whether the commit with this revision and time was made by then.
bool was_made_at(Revision revision, Wall time, const contract::Moment& at);
// The same for a release or tombstone.
bool was_published_at(const ReleaseInfo& release, const contract::Moment& at);

// not_found if `place` may have had configs at that time that the nodes have forgotten since (history.age).
Result<> check_has_deleted_configs(const state::Queries& queries, const std::string& place, const contract::Moment& at);

class HistorySource {
 public:
  // The arguments must outlive it. `archive` and `keyring` may be null.
  HistorySource(const identity::Caller& caller, const state::Queries& here, archive::Archive* archive,
                const sealing::Keyring* keyring, const Deadline& until)
      : caller_(caller), here_(here), archive_(archive), keyring_(keyring), until_(until) {}

  // Like state::Queries, with contents decrypted. A content is also secret if its config is secret now.
  // Imported releases need a role: the other product showed its history to nobody without a login.
  Result<Answer<Page<ReleaseInfo>>> history(const ConfigKey& key, const PageRequest& page) const;
  Result<Answer<ReleasePtr>> release(const ConfigKey& key, Version version) const;
  Result<Answer<Page<AuditRecord>>> audit(const AuditFilter& filter, const PageRequest& page) const;

  // The version that the config had then; 0: it did not exist. not_found if the history does not reach back so far.
  // `refuse`: also if a later restore has dropped versions, of which one may have been published then, or if
  // an imported history begins after that time.
  enum class Restores : unsigned char { ignore, refuse };
  Result<Version> version_at(const ConfigKey& key, const contract::Moment& at,
                             Restores restores = Restores::ignore) const;

  // The content that a gray release got in this revision. not_found if there is none, or if it is no longer kept.
  Result<ReleasePtr> gray_content(const ConfigKey& key, Revision revision) const;
  // Newest first. At least those that are based on the releases `first` to `last`.
  Result<std::vector<GrayContentInfo>> gray_contents(const ConfigKey& key, Version first, Version last) const;
  // See open_draft().
  Result<Draft> draft(const Call& call, const ConfigKey& key, bool is_config_secret) const;

  const state::Queries& here() const { return here_; }
  const Deadline& until() const { return until_; }

 private:
  Result<ReleasePtr> decrypted(ReleasePtr stored) const;

  const identity::Caller& caller_;
  const state::Queries& here_;
  archive::Archive* archive_;
  const sealing::Keyring* keyring_;
  const Deadline& until_;
};

// `kind`: type of work when there is no archive. With one, the query uses separate threads, so that a slow database
// does not block queries of the node's own state. Long work stays in its pool, so that it does not take those threads.
template <class Question>
Task<std::invoke_result_t<Question&, const HistorySource&>> query_history(Context& context, const Call& call, Work kind,
                                                                          Question question) {
  const Work work = context.archive != nullptr && kind != Work::scan ? Work::archive_query : kind;
  co_return co_await on_worker(context, call, work, [&, keyring = context.keyring](const Deadline& until) {
    const state::Queries here = context.queries.until(until);
    return question(HistorySource(*call.caller, here, context.archive, keyring.get(), until));
  });
}

}  // namespace cc::service
