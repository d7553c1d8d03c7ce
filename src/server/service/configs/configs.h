// Configs: read, publish, delete, list.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "documents/lint/problem.h"
#include "model/types.h"
#include "server/service/configs/expected_revision.h"
#include "server/service/context.h"
#include "server/service/history/history_source.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// The result of a commit for one config. Checksums of a secret config only for callers with the permission `reveal`.
struct PublishedConfig {
  std::string address;
  ReleaseNumber release_number = 0;  // 0: it is rolling out
  Revision revision = 0;
  std::string md5, sha256;
  bool unchanged = false;  // not changed, because the same content was already published
  std::string format;
  bool deleted = false;
  bool is_first_release =
      false;  // the config has never existed before; after a restore, its version can be higher than 1
  std::vector<lint::Problem> warnings{};     // about the given content, even if it was already published
  std::vector<std::string> gray_releases{};  // names of the gray releases whose instances do not get this release
  std::string rollout_skip_reason{};         // why it needed no steps, although its environment requires them
};

struct PublishResult {
  std::vector<PublishedConfig> published;
  Revision revision = 0;
  bool created = false;    // it is the first release of a config
  bool replayed = false;   // the result of an earlier request with the same idempotency key
  bool emergency = false;  // published despite missing approvals or a freeze time
  bool dry_run = false;    // the change would be accepted; nothing was changed, and `published` is empty
  std::vector<std::string> gray_group_configs{};  // for a gray release: the other configs for which the same was done
  std::vector<PublishedConfig>
      shadowed_by_gray{};                         // for a dry run: key and gray_releases of configs with gray releases
  std::optional<RolloutStatus> rollout{};         // also after a dry run, then without a name
  std::vector<std::string> abandoned_rollouts{};  // names of the rollouts that it has replaced
};

struct PublishRequest {
  ConfigAddress address;
  std::string content;
  std::optional<Format> format;  // absent: the format of the published config, otherwise by its name
  std::optional<bool> secret;    // absent: unchanged, even if the config was deleted before
  std::string comment;
  std::optional<ExpectedRevision> expected_revision;
  bool force = false;                // makes a new release of the same content, so that watchers are notified again
  bool allow_empty = false;          // accepts blank content for a config that has content
  bool via_compat_protocol = false;  // its client reads back what it wrote, so it is refused if it needs a rollout
  std::string declared_type{}, encrypted_data_key{};  // as in log::PublishConfigs::Membership
};

struct PublishDraftRequest {
  ConfigAddress address;
  std::optional<bool> secret;  // as above
  std::string comment;
  std::optional<ExpectedRevision> expected_revision;  // of the config
  std::optional<ExpectedRevision> expected_draft_revision;
  bool force = false;  // also publishes if the config has changed since the draft was created, or has the same content
  bool via_compat_protocol = false;  // as above
};

// How encrypted values are returned.
enum class ValueEncryptionMode {
  decrypted,  // decrypted, if the caller may see them
  encrypted,  // encrypted, for clients that edit the config and publish it again
};
// The release that the caller's instance gets, or the tombstone, from this thread's memory; null if the config has
// never existed. Secret configs are masked by show() in server/service/secrets/secret_visibility.h.
Result<ReleasePtr> read_config(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                               ValueEncryptionMode value_mode = ValueEncryptionMode::decrypted);
// not_found if there is no such release.
Task<Result<QueryResult<ReleasePtr>>> read_release(ServiceContext& services, const RequestContext& ctx,
                                                   const ConfigAddress& address, ReleaseNumber release_number);

Task<Result<PublishResult>> publish(ServiceContext& services, const RequestContext& ctx, PublishRequest request);
// Checks the draft's content, publishes it, and removes the draft. conflict if the draft is not the expected one or was
// saved in the meantime, or if the config has changed since the draft was created (unless `expected` is the new
// revision).
Task<Result<PublishResult>> publish_draft(ServiceContext& services, const RequestContext& ctx,
                                          PublishDraftRequest request);
Task<Result<PublishResult>> delete_config(ServiceContext& services, const RequestContext& ctx,
                                          const ConfigAddress& address, std::string comment,
                                          std::optional<ExpectedRevision> expected);

// Lists only configs that the caller may read.
Task<Result<Page<state::ConfigSearchResult>>> list_configs(ServiceContext& services, const RequestContext& ctx,
                                                           state::ConfigFilter filter, PageRequest page);

// A filter for Queries that selects the configs that the caller may see. Any thread may call it.
state::VisibilityFilter make_visibility_filter(const RequestContext& ctx, Permission permission);

}  // namespace cc::service
