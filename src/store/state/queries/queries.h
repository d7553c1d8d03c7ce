// Read-only SQL queries on the state: lists, history, search and the audit log.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "base/system/file.h"
#include "documents/search/text_search.h"
#include "model/audit_filter.h"
#include "model/changes/policy.h"
#include "model/migration.h"
#include "model/page.h"
#include "model/pipeline_commit.h"
#include "model/roles.h"
#include "model/scopes.h"
#include "model/subscription.h"
#include "model/types.h"
#include "store/state/feed/archive_progress.h"
#include "store/state/purge_watermark.h"
#include "store/state/queries/login_record.h"
#include "store/state/tables/concealment_rows.h"

namespace cc {
struct EncryptedItem;
}  // namespace cc

namespace cc::state {

class Database;
class SearchIndexReader;
struct ApplicationContents;
struct ChangeCounts;
struct ChangeFilter;
struct ListedChange;
struct NameMappingChange;

struct ConfigFilter {
  std::string environment, application, cluster;  // "" matches any
  std::string name_prefix;
  std::string search_text;  // "" matches any
  enum class SearchTarget : unsigned char {
    names,                // in the config's address
    content,              // in its content
    keys,                 // in the keys of its document, such as server.port; case-insensitive
    all,                  // in all of these; case-insensitive
    plaintext_passwords,  // finds plaintext passwords instead of a text; the matches omit the text
  } search_target = SearchTarget::names;
  // Decrypts a secret config for a user who may see it, or returns nullopt to have only its name searched. If unset,
  // the stored bytes are searched. Every decryption is audited, so a search without `application` skips all secret
  // contents if `decryptable_scopes` contain more than kMaxSearchedSecrets.
  std::function<std::optional<std::string>(std::string_view address, ReleaseNumber release_number,
                                           std::string_view content)>
      decrypt_content{};
  bool exclude_secrets = false;
  // Upper bounds on where the caller can see configs, and where `decrypt_content` can succeed.
  ScopeSet visible_scopes{{"", ""}};
  ScopeSet decryptable_scopes{{"", ""}};
  static constexpr std::size_t kMaxSearchedSecrets = 100;
};

struct ConfigSearchResult : ReleaseInfo {
  std::vector<TextMatch> matches{};  // matches in the content; secret configs omit the text of the lines
};

// The keyring that encrypts secret configs and drafts.
struct StoredKeyring {
  std::uint64_t generation = 0;  // 0 if there is no keyring
  std::string wrapped_keyring;   // empty after a restore with another key, until the leader replaces it
};

// The change of one config in a commit.
struct ConfigChange {
  ReleaseInfo release;
  ReleaseNumber previous_release_number = 0;  // 0 if the config was not published before
};

// The release that the last import from another product created, or found to be identical.
struct ImportedRelease {
  std::string address;
  Revision revision = 0;
  std::string sha256;  // of the stored content, which is encrypted for a secret config
  std::string source;
};

// A release of a promotion's source that the target has taken into account.
struct PromotionBase {
  ReleaseNumber source_release = 0;
  std::vector<std::string> selected_keys{};  // patterns; empty for the whole config
  bool is_recorded = true;                   // false for a release that both configs had
};

// A change with what follows from the rest of the state. Its approvals are counted (changes/change_facts.h).
struct ChangeDetails : Change {
  std::vector<std::string> ignored_approvals{};  // By users who can no longer approve.
  std::vector<NextAction> next_actions{};
  // For an open change with outdated edits, the actions if these can be merged, which only services can tell.
  std::vector<NextAction> next_actions_if_merged{};
  ChangeNumber blocked_by = 0;            // As in ChangeFacts.
  std::optional<Steps> required_steps{};  // Set only while it is open.
  Revision published_revision = 0;        // 0 if it has no releases.

  std::vector<ChangeNumber> rolls_back{};  // The first 20 changes that have it as their Change::rolled_back_by.
};

// A pending change that the leader should try to publish.
struct DueChange {
  ChangeNumber number = 0;
  Timestamp due_at{};  // Its `publish_at`, or else its `updated_at`.
};

// The published release of a config, for the job that watches its instances.
struct PublishedConfigStatus {
  std::string address{};
  Revision revision = 0;
  Revision content_id = 0;  // See OverlayHistory.
  Timestamp published_at{};
  bool has_newer_overlay = false;  // A change in progress has altered what some instances read since.
  ChangeNumber change = 0;         // The change that published it.
  std::optional<Stop> stop{};      // Present if that change has failed.
  bool is_creation = false;
  bool is_deletion = false;
  ConfigFormat format = ConfigFormat::text;
};

// The stored times of an access key.
struct AccessKeyTimes {
  std::string id;
  Timestamp created_at{};
  std::optional<Timestamp> expires_at{};
  Timestamp last_used_at{};  // Timestamp{} if never used
  bool expiry_warning_sent = false;
};

struct EligibleApprovers {
  std::vector<std::string> users{};                // the first users, by name, whose approval would count
  std::set<ConfigAddress> unapprovable_configs{};  // these need more approvals than there are such users
};

// A team's effective rules in one environment, and what they apply to.
struct TeamRulesInfo {
  Policy rules;
  std::vector<std::string> applications;
  std::vector<std::string> shared_configs;  // those that the team owns, as "application/name"
};

// Returns true if the caller may see a config; lists omit the others. An empty function makes all configs visible.
using VisibilityFilter = std::function<bool(const ConfigAddress&)>;

// Thread-safe: each call takes a connection from a small pool and sees one committed state. Calls block, so make them
// on a worker, never on an I/O thread or the log thread.
//
// A query first flushes the state, so it sees every acknowledged change. Those that do not flush may miss the latest
// changes, but never wait for the log thread.
class Queries {
 public:
  // Blocks until the file contains all changes acknowledged so far, or fails with timeout after the given duration.
  using FlushCallback = std::function<Result<>(std::chrono::milliseconds)>;
  explicit Queries(
      Path state_file, std::size_t max_connections = 4, FlushCallback flush = [](auto) { return Result<>(); });
  ~Queries();
  // Returns a handle to the same pool whose queries fail with timeout after `deadline`.
  Queries with_deadline(Deadline deadline) const;

  // Lists published configs by address. A content search does bounded work, so its page can end early; see
  // Page::unscanned_count.
  Result<Page<ConfigSearchResult>> list_configs(const ConfigFilter& filter, const PageRequest& page,
                                                const VisibilityFilter& visibility_filter) const;
  // Lists the config's releases with IDs (feed/change_feed.h) greater than `after_release_id`, latest first. Fails with
  // not_found if the config never existed.
  Result<Page<ReleaseInfo>> list_releases(const ConfigAddress& address, const PageRequest& page,
                                          std::uint64_t after_release_id = 0) const;
  // Fails with not_found if this node does not have the release.
  Result<ReleasePtr> get_release(const ConfigAddress& address, ReleaseNumber release_number) const;
  // Returns null if the config is not published.
  Result<ReleasePtr> find_published_release(const ConfigAddress& address) const;
  // Returns the revision recorded by record_ci_sync(), or 0.
  Result<Revision> get_last_ci_sync_revision(const std::string& address) const;
  // Returns the pipeline that last published the config or found it equal to its file, since it was created, or "".
  Result<std::string> get_owning_pipeline(const std::string& address) const;
  // Returns the commits of the pipelines of `repository`, in any directory, for the scopes that overlap `scope`.
  Result<std::vector<PipelineCommit>> list_pipeline_commits(const std::string& repository,
                                                            const std::string& scope) const;
  // Returns the rules for each of the changes, which need only their scopes and the addresses of their edits.
  Result<std::vector<Policy>> list_change_policies(const std::vector<Change>& changes) const;
  // Returns the last promotion of the whole config from the address `source` that `target_release` includes, and then
  // the later ones of selected keys. Those that a rollback or a deletion has undone do not count. Without one of the
  // whole config, a recent release that both configs had takes its place. Without that too, the result is empty.
  Result<std::vector<PromotionBase>> list_promotion_bases(const std::string& source, const std::string& target,
                                                          ReleaseNumber target_release) const;
  // Like list_promotion_bases(), for the unpublished promotions in the draft with this revision. The first one may be
  // of selected keys.
  Result<std::vector<PromotionBase>> list_draft_promotions(const std::string& source, const std::string& target,
                                                           Revision draft) const;
  // Returns all config changes in one revision.
  Result<std::vector<ConfigChange>> list_changes_in_revision(Revision revision) const;
  // Counts the revision's releases, including purged ones, in the environment and application of `address_prefix`.
  Result<std::uint64_t> count_releases_in_revision(Revision revision, const std::string& address_prefix) const;
  // Returns true if this node still has the config's whole history.
  Result<bool> has_full_history(const ConfigAddress& address) const;
  // Describes each application in `scopes` that has or had a config. See application_contents.h.
  Result<std::vector<ApplicationContents>> list_application_contents(const ScopeSet& scopes) const;
  // Includes deletions, and skips configs that have no history. Does not flush, because it is called every second.
  Result<std::vector<PublishedConfigStatus>> get_published_statuses(const std::vector<std::string>& addresses) const;
  // Returns the last import of each config under `address_prefix`, sorted by address.
  Result<std::vector<ImportedRelease>> list_imported_releases(const std::string& address_prefix) const;
  Result<Page<MigratedConfig>> list_migrated_configs(const std::string& address_prefix, const PageRequest& page,
                                                     const VisibilityFilter& visibility_filter) const;
  Result<Page<ImportCheckpoint>> list_import_marks(const std::string& name_prefix, const PageRequest& page) const;
  Result<StoredKeyring> get_keyring() const;
  Result<std::vector<std::string>> list_token_public_keys() const;  // see IdentityData::token_public_keys
  Result<std::vector<User>> list_users() const;                     // sorted by name
  // Covers the access keys that are neither revoked nor expired, sorted by ID. Does not flush.
  Result<std::vector<AccessKeyTimes>> list_access_key_times(Timestamp now) const;
  // Returns AccessKeyTimes::last_used_at for each of `ids`, in the same order. Does not flush.
  Result<std::vector<Timestamp>> get_access_key_last_used_times(const std::vector<std::string>& ids) const;
  // Calls `visitor` for every encrypted item. Stops at its first error and returns it.
  Result<> for_each_encrypted_item(const std::function<Result<>(EncryptedItem&)>& visitor) const;
  // See tables/concealment_rows.h for these five. The first two are polled, so they do not flush.
  Result<ConcealmentProgress> get_concealment_progress() const;
  Result<NewSecrets> find_new_secrets(std::uint64_t after_release_id, const NewSecretTest& has_new_secret) const;
  Result<std::vector<ReleasePtr>> list_variants_with_secrets(const ConfigAddress& address) const;
  Result<std::vector<ConfigWithSecrets>> list_configs_with_secrets(std::string_view environment,
                                                                   std::string_view application) const;
  Result<std::vector<ConfigAddress>> list_configs_with_history(std::string_view environment,
                                                               std::string_view application) const;
  Result<> for_each_past_content(const ConfigAddress& address, const PastContentVisitor& visitor) const;
  // Fails with not_found if the config has no draft.
  Result<Draft> get_draft(const ConfigAddress& address) const;
  // Lists drafts by address, without their contents.
  Result<Page<Draft>> list_drafts(const ConfigFilter& filter, const PageRequest& page,
                                  const VisibilityFilter& visibility_filter) const;

  // Returns the change with its events and all edits, or fails with not_found. The edits of a change that was published
  // at once are made from the releases that this node still has. Edit::content is set, in its stored form, only for the
  // unpublished edits that `with_content` selects; an empty function selects none. `now` is for the next actions.
  Result<ChangeDetails> get_change(ChangeNumber number, Timestamp now, const VisibilityFilter& with_content = {}) const;
  // Lists changes by state revision and number, the latest first. See changes/change_list.h.
  Result<Page<ListedChange>> list_changes(const ChangeFilter& filter, const PageRequest& page) const;
  // Returns the changes that are open or in progress, by number, with their edits but without contents and events.
  // Empty arguments match any.
  Result<std::vector<Change>> list_active_changes(const std::string& environment = {},
                                                  const std::string& application = {}) const;
  // Returns the changes that are in progress or baking, by number. The leader polls this, so it flushes only while one
  // of them is timed.
  Result<std::vector<Change>> list_watched_changes() const;
  // Returns the pending changes whose time has come, if they have one, and that wait for no other change, the oldest
  // first. Does not flush, because it is called every second.
  Result<std::vector<DueChange>> list_due_changes(Timestamp now) const;
  // Returns the changes whose edit of this config instances could read before it was published, if it ever was, by
  // state revision and number, the latest first. Each has only that edit, without its content. Those that are in
  // progress or were stopped have no Change::first_release_id.
  Result<std::vector<Change>> list_started_changes(const std::string& address) const;
  // Returns the unpublished edit as a release in its stored form, or as a tombstone for a deletion. Its number is that
  // of its base release, and its revision its content ID. Returns null if there is none, or if it was published or
  // purged.
  Result<ReleasePtr> get_edit_content(const ConfigAddress& address, ChangeNumber number) const;
  // Considers only the visible configs. The result is empty if the change has ended or does not exist.
  Result<EligibleApprovers> find_eligible_approvers(ChangeNumber number, const VisibilityFilter& visibility_filter,
                                                    std::size_t limit) const;
  // Returns an entry for each team and environment where the team has rules and visible applications.
  // `visibility_filter` is required, and gets addresses without cluster and name.
  Result<std::vector<TeamRulesInfo>> list_team_rules(const VisibilityFilter& visibility_filter) const;

  // Returns the latest kMaxNameMappings changes, oldest first.
  Result<std::vector<NameMappingChange>> list_name_mapping_changes() const;
  struct RestoredBackup {
    Revision revision = 0;
    Timestamp created_at{};
  };
  // Returns the backup that was restored at `restore_revision`, or zeros if that revision is not a restore.
  Result<RestoredBackup> get_restored_backup(Revision restore_revision) const;

  Result<std::vector<Environment>> list_environments() const;
  // Returns the error with which the environment would refuse a new config of the application, if it is not declared.
  Result<std::optional<Error>> find_declaration_error(const std::string& environment,
                                                      const std::string& application) const;
  Result<Page<Application>> list_applications(
      const PageRequest& page, const std::function<bool(const std::string& name)>& visibility_filter = {}) const;
  // Fails with not_found if the application does not exist.
  Result<Application> get_application(const std::string& name) const;
  // Sets Application::last_changed_at to the time of the latest config change in any visible environment.
  // `visibility_filter` is required, and gets addresses without cluster and name.
  Result<> fill_last_change_times(std::span<Application> applications, const VisibilityFilter& visibility_filter) const;
  // Returns "" if the revision has no comment in that scope, or was purged.
  Result<std::string> get_revision_comment(Revision revision, const std::string& environment,
                                           const std::string& application) const;
  // Returns the patterns for all applications first, if any, and the rest sorted by application.
  Result<std::vector<EnvironmentSpecificKeyPatterns>> list_environment_key_patterns() const;
  // An empty `environment` or `application` matches any.
  Result<std::vector<ConfigCluster>> list_clusters(const std::string& environment,
                                                   const std::string& application) const;

  // Lists the matching records with IDs greater than `after_id`, latest first.
  Result<Page<AuditRecord>> list_audit_records(const AuditFilter& filter, const PageRequest& page,
                                               std::uint64_t after_id = 0) const;

  // Returns the distinct users and IP addresses of successful logins in the audit log, latest first. Does not flush.
  Result<std::vector<LoginRecord>> list_recent_logins(std::size_t limit) const;

  // Retention rules. Ages are measured by the cluster's clock (store/state/cluster_clock.h).
  struct RetentionPolicy {
    std::uint64_t max_releases_per_config = 0;
    std::chrono::milliseconds audit_ttl{0};  // maximum age of audit records
    // How long a release is kept after it was replaced, a config after it was deleted, a change without releases
    // after it ended, and an access key after it was revoked.
    std::chrono::milliseconds history_ttl = std::chrono::milliseconds::max();
    // Revoked tokens are kept for this time, even if they have expired by this node's clock.
    std::chrono::milliseconds revoked_token_ttl = std::chrono::hours(24);
    std::uint64_t max_inactive_access_keys = 1000;        // how many revoked or expired access keys are kept
    std::uint64_t max_changes_without_releases = 10'000;  // how many are kept after they ended
  };
  // Rows that may be purged, oldest first. With an archive, only archived rows qualify.
  struct PurgeCandidates {
    std::vector<std::uint64_t> release_ids;
    std::vector<std::uint64_t> tombstone_ids;  // of configs that have no other releases left after this purge
    std::vector<ChangeNumber> change_numbers;
    std::string next_start_address;  // `start_address` of the next call
    std::uint64_t max_audit_id = 0;  // audit records up to this id
    std::vector<std::string> revoked_token_ids, access_key_ids;
    ArchiveProgress archive_progress;             // as last reported to the state
    std::chrono::milliseconds cluster_uptime{0};  // the time of the cluster's clock
  };
  // Scans a few thousand configs from `start_address` on, and returns at most `limit` rows of each kind. Does not
  // flush.
  Result<PurgeCandidates> find_purge_candidates(const RetentionPolicy& policy, Timestamp now, std::size_t limit,
                                                const std::string& start_address = {}) const;
  Result<PurgeWatermark> get_purge_watermark() const;
  // Returns the ID below which releases at this address belong to an earlier config that was purged.
  Result<std::uint64_t> get_first_release_id(const ConfigAddress& address) const;

  // Returns the subscriptions sorted by name.
  Result<std::vector<Subscription>> list_subscriptions() const;
  // Lists deliveries latest first, optionally only those in `state`. Fails with not_found if the subscription does not
  // exist.
  Result<Page<NotificationDelivery>> list_deliveries(const std::string& subscription_name,
                                                     std::optional<NotificationDelivery::State> state,
                                                     const PageRequest& page) const;

  // Checks an encoded log::Command without changing anything. See dry_run_command() in apply/apply.h.
  Result<std::string> dry_run_command(std::string_view encoded_command) const;
  // Returns whether a command of this actor with this idempotency key was accepted, as long as its outcome is kept.
  Result<bool> is_request_applied(const std::string& actor, const std::string& idempotency_key) const;

  struct RowCounts {
    std::uint64_t environments, applications, releases, drafts, users, access_keys, audit_records;
  };
  // Returns totals that are cheap to compute. Does not flush, so it also works on a node that cannot write.
  Result<RowCounts> count_rows() const;
  // Counts the active changes, and those that have ended after this revision and since this time. Does not flush.
  Result<ChangeCounts> count_changes(Revision after, Timestamp since) const;

  // A checksum of the whole state. It is equal on all nodes at the same applied index.
  struct Checksum {
    std::uint64_t applied_index = 0;
    Revision revision = 0;
    std::string sha256;
  };
  // Reads the entire state.
  Result<Checksum> compute_checksum() const;

 private:
  struct Impl;
  Queries(std::shared_ptr<const Impl> impl, Deadline deadline);
  template <class QueryFn>
  std::invoke_result_t<const QueryFn&, Database&> query(const QueryFn& query_fn) const;
  template <class QueryFn>
  std::invoke_result_t<const QueryFn&, Database&> query_committed(const QueryFn& query_fn) const;
  template <class QueryFn>
  std::invoke_result_t<const QueryFn&, Database&, const SearchIndexReader&> query_indexed(
      const QueryFn& query_fn) const;

  std::shared_ptr<const Impl> impl_;
  Deadline deadline_;
};

}  // namespace cc::state
