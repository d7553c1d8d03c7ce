// Configs: read, publish, delete, list. The functions that write only plan edits for submit().
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/changes/change_status.h"
#include "documents/lint/problem.h"
#include "model/types.h"
#include "server/service/configs/expected_revision.h"
#include "server/service/context.h"
#include "server/service/history/history_source.h"
#include "server/service/secrets/recipient.h"
#include "server/service/writes/proposed_edit.h"
#include "store/state/queries/queries.h"
#include "store/view/config_view.h"

namespace cc::service {

// The result of a commit for one config. A secret config's checksums require the permission `reveal`.
struct PublishedConfig {
  std::string address;
  ReleaseNumber release_number = 0;  // 0 while its change is not published
  Revision revision = 0;
  std::string md5, sha256;
  bool unchanged = false;  // the same content was already published
  std::string format;
  bool deleted = false;
  // The config has never existed before. After a restore, its release number can still be higher than 1.
  bool is_first_release = false;
  std::vector<lint::Problem> warnings{};  // about the given content, even if it was already published
  ChangeNumber change = 0;                // 0 if it is unchanged
  std::vector<ChangeNumber> overlays{};   // the gray releases whose instances do not get this release
  std::string steps_skipped{};            // why it took no steps, although its policy requires them
};

struct PublishResult {
  std::vector<PublishedConfig> published;
  Revision revision = 0;
  bool created = false;       // it is the first release of a config
  bool replayed = false;      // the result of an earlier request with the same idempotency key
  bool is_emergency = false;  // published despite missing approvals or a freeze time
  bool dry_run = false;       // the change would be accepted; nothing was changed, and `published` is empty
  // In a dry run, the configs that have gray releases. Only `address` and `overlays` are set.
  std::vector<PublishedConfig> overlaid{};
  std::vector<contract::ChangeStatus> changes{};  // those that are not published yet
  std::vector<ChangeNumber> superseded{};         // the changes that it has stopped or closed
  bool is_quick_rollback = false;                 // as in log::Outcome
};

struct Transaction {
  std::vector<ProposedEdit> writes{};  // each config at most once
  std::string comment{};
  std::vector<view::WatchKey> read_set{};  // the configs that the client has read, and on which the writes depend
  bool via_compat_protocol = false;        // such clients read back their writes, so fail if steps are needed
  // Makes a new release of the same content, so that watchers are notified again. See also EditOptions::force.
  bool force = false;
};

// Returns the release that the caller's instance receives, from this thread's view. Returns a tombstone for a deleted
// config, and null if it never existed. It passes through reveal_release().
Result<ReleasePtr> read_config(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                               Recipient recipient = Recipient::person);
// Returns a release from the history, through reveal_past_release(). Fails with not_found if there is none.
Task<Result<QueryResult<ReleasePtr>>> read_release(ServiceContext& services, const RequestContext& ctx,
                                                   const ConfigAddress& address, ReleaseNumber release_number,
                                                   Recipient recipient = Recipient::editor);

// Publishes the edits in one commit, and deletes the drafts among them. Unchanged configs get no new release, and a
// removal of a config that does not exist has no effect. Fails with conflict if an edit cannot be merged, a config is
// not in the expected state, a draft was saved again, or a config in `read_set` has changed since it was read.
Task<Result<PublishResult>> commit_transaction(ServiceContext& services, const RequestContext& ctx,
                                               Transaction transaction);
// Commits `transaction` with `edit` as its only write.
Task<Result<PublishResult>> publish_config(ServiceContext& services, const RequestContext& ctx, ProposedEdit edit,
                                           Transaction transaction = {});
// Fails with not_found if the config does not exist.
Task<Result<PublishResult>> delete_config(ServiceContext& services, const RequestContext& ctx,
                                          const ConfigAddress& address, std::string comment,
                                          std::optional<ExpectedRevision> expected_revision);

// Lists only configs that the caller may read.
Task<Result<Page<state::ConfigSearchResult>>> list_configs(ServiceContext& services, const RequestContext& ctx,
                                                           state::ConfigFilter filter, PageRequest page);

// Returns a filter for state::Queries that accepts the configs for which the caller has `permission`. The filter can be
// used on any thread.
state::VisibilityFilter make_visibility_filter(const RequestContext& ctx, Permission permission);

}  // namespace cc::service
