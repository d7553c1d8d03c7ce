// Queries that use SQL: lists, history, search, audit. Thread-safe: each call takes a read-only connection from a small
// pool, and sees one committed state. They block: call them on a worker, never on an I/O thread or the log thread.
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
#include "model/change_rules.h"
#include "model/gray.h"
#include "model/gray_content_info.h"
#include "model/migration.h"
#include "model/page.h"
#include "model/roles.h"
#include "model/scopes.h"
#include "model/subscription.h"
#include "model/types.h"
#include "store/state/feed/archive_progress.h"
#include "store/state/purge_watermark.h"
#include "store/state/queries/login_record.h"

namespace cc {
struct ChangeRequest;
struct ChangeRequestFilter;
struct EncryptedItem;
}  // namespace cc

namespace cc::state {

class Database;
class IndexReader;
struct RecentChangeFilter;
struct RevisionSummary;
struct GrayPeriod;
struct MappingChange;
struct PublishedConfigStatus;

struct ConfigFilter {
  std::string environment, application, cluster;  // "" is any
  std::string name_prefix;                        // prefix of the name
  std::string search_text;                        // text to search; "" is any
  enum class SearchTarget : unsigned char {
    names,      // in the key of the config
    content,    // in its content
    keys,       // in the keys of its document, such as server.port; case-insensitive
    all,        // in all of these; case-insensitive
    passwords,  // no text is searched, but passwords in clear text; matches have no text
  } search_target = SearchTarget::names;
  // Decrypts the content of a secret config for a user who may see it; nullopt: only the name is searched. Not set: the
  // stored bytes are searched. Each opened content leaves an audit record. So without `get_application`, only the names
  // of secret configs are searched if `secret_scopes` have more than kMaxSearchedSecrets.
  std::function<std::optional<std::string>(std::string_view address, ReleaseNumber release_number,
                                           std::string_view content)>
      decrypt_content{};
  bool exclude_secrets = false;  // secret configs are left out
  // No config is visible outside of these.
  ScopeSet visible_scopes{{"", ""}};
  ScopeSet secret_scopes{{"", ""}};  // likewise for `decrypt_content`
  static constexpr std::size_t kMaxSearchedSecrets = 100;
};

struct ConfigSearchResult : ReleaseInfo {
  std::vector<TextMatch> matches{};  // matches in the content; for secret configs without the text of the lines
};

// State of the encryption of secret configs and drafts.
struct StoredKeyring {
  std::uint64_t generation = 0;  // number of the keyring; 0: there is none
  std::string wrapped_keyring;   // the keyring; empty after a restore with another key, until the leader replaces it
};

// The change of one config in a commit.
struct ConfigChange {
  ReleaseInfo release;
  ReleaseNumber previous_release = 0;  // the version that was published before; 0: none
};

// The release that the last import from another product has made, or has found equal.
struct ImportedRelease {
  std::string address;
  Revision revision = 0;
  std::string sha256;  // of the stored content, which is encrypted for a secret config
  std::string source;
};

// A change request with a scheduled publish.
struct DueChangeRequest {
  std::uint64_t number = 0;
  Timestamp due_at{};
};

// The stored times of an access key.
struct AccessKeyTimes {
  std::string id;
  Timestamp created_at{};
  std::optional<Timestamp> expires_at{};
  Timestamp last_used_at{};          // Wall{}: never
  bool expiry_warning_sent = false;  // of its expiry
};

struct EligibleApprovers {
  std::vector<std::string> users{};                // the first ones, by name, whose approval would count for a config
  std::set<ConfigAddress> unapprovable_configs{};  // the configs that need more approvals than there are such users
};

struct TeamRulesInfo {
  ChangeRules rules;
  std::vector<std::string> applications;
  std::vector<std::string> shared_configs;  // the shared ones that the team owns: "application/name"
};

// Whether the caller may see a config; lists omit the others. Empty function: all are visible.
using VisibilityFilter = std::function<bool(const ConfigAddress&)>;

class Queries {
 public:
  // `flush` is called before each query, with the time that it may take: after it has returned, the file has
  // everything that was acknowledged before.
  using FlushCallback = std::function<Result<>(std::chrono::milliseconds)>;
  explicit Queries(
      Path state_file, std::size_t max_connections = 4, FlushCallback flush = [](auto) { return Result<>(); });
  ~Queries();
  // The same queries with a deadline; after it they return `timeout`.
  Queries with_deadline(Deadline deadline) const;

  // A search in contents reads a limited amount, so its page can end early: Page::remaining.
  Result<Page<ConfigSearchResult>> list_configs(const ConfigFilter& filter, const PageRequest& page,
                                                const VisibilityFilter& visibility_filter) const;
  // Latest first, with numbers (store/state/feed/change_feed.h) greater than `after_id`. not_found when the
  // config never existed.
  Result<Page<ReleaseInfo>> list_releases(const ConfigAddress& address, const PageRequest& page,
                                          std::uint64_t after_id = 0) const;
  Result<ReleasePtr> get_release(const ConfigAddress& address, ReleaseNumber release_number) const;
  // See apply/pipeline_marks.h; 0 if there is none.
  Result<Revision> get_pipeline_synced_revision(const std::string& address) const;
  // All changes of configs in one commit.
  Result<std::vector<ConfigChange>> list_revision_changes(Revision revision) const;
  // Their number, also of those that were deleted since; only in the environment and application of `address_prefix`.
  Result<std::uint64_t> count_revision_releases(Revision revision, const std::string& address_prefix) const;
  // Whether this node has the whole history of the config.
  Result<bool> has_full_history(const ConfigAddress& address) const;
  // See recent_changes.h.
  Result<Page<RevisionSummary>> list_recent_changes(const RecentChangeFilter& filter, const PageRequest& page) const;
  // Of those of the configs that exist. From the last commit, because it is called every second.
  Result<std::vector<PublishedConfigStatus>> get_published_statuses(const std::vector<std::string>& addresses) const;
  // Of the configs whose keys begin with `address_prefix`, in order of key.
  Result<std::vector<ImportedRelease>> list_imported_releases(const std::string& address_prefix) const;
  Result<Page<MigratedConfig>> list_migrated_configs(const std::string& address_prefix, const PageRequest& page,
                                                     const VisibilityFilter& visibility_filter) const;
  Result<Page<ImportMark>> list_import_marks(const std::string& address_prefix, const PageRequest& page) const;
  Result<StoredKeyring> get_keyring() const;
  Result<std::vector<std::string>> list_token_keys() const;  // IdentityData::list_token_keys
  Result<std::vector<User>> list_users() const;              // IdentityData::users
  // Of the access keys that are neither revoked nor expired, by ID. From the last commit.
  Result<std::vector<AccessKeyTimes>> list_access_key_times(Timestamp now) const;
  // AccessKeyTimes::last_used_at of each of these access keys. From the last commit.
  Result<std::vector<Timestamp>> get_access_key_last_used_times(const std::vector<std::string>& ids) const;
  // Calls `visitor` for all items of one state. Its first error ends that.
  Result<> for_each_encrypted_item(const std::function<Result<>(EncryptedItem&)>& visitor) const;
  Result<Draft> get_draft(const ConfigAddress& address) const;
  Result<Page<Draft>> list_drafts(const ConfigFilter& filter, const PageRequest& page,
                                  const VisibilityFilter& visibility_filter) const;  // without content

  // See model/change_request.h. Latest first, without contents; the visible part of each that has one.
  Result<Page<ChangeRequest>> list_change_requests(const ChangeRequestFilter& filter, const PageRequest& page,
                                                   const VisibilityFilter& visibility_filter) const;
  // With the contents that `content_filter` selects, in their stored form; by default with all.
  Result<ChangeRequest> get_change_request(std::uint64_t number, const VisibilityFilter& content_filter = {}) const;
  // Of its visible configs; nothing if it is closed.
  Result<EligibleApprovers> find_eligible_approvers(std::uint64_t change_request_number,
                                                    const VisibilityFilter& visibility_filter, std::size_t limit) const;
  // For each team that has rules in an environment, and visible applications there. `visibility_filter` gets keys
  // without cluster and name.
  Result<std::vector<TeamRulesInfo>> list_team_rules(const VisibilityFilter& visibility_filter) const;
  // From the last commit, because it is called every second.
  Result<std::vector<DueChangeRequest>> list_due_change_requests(Timestamp now) const;
  // The gray releases of one config, or of all configs whose keys begin with `address`; by key, and in the order in
  // which their rules are checked. GrayRelease::grouped_configs is set only for one config.
  Result<std::vector<GrayRelease>> list_gray_releases(const std::string& address, bool is_prefix,
                                                      const VisibilityFilter& visibility_filter) const;
  // Without GrayRelease::grouped_configs. For the leader, which asks often: while no steps are running, from the last
  // commit.
  Result<std::vector<GrayRelease>> list_all_gray_releases() const;

  // See gray/gray_periods.h. Of the running and the ended gray releases of the config, oldest first.
  Result<std::vector<GrayPeriod>> list_gray_periods(const std::string& address) const;
  // `revision`: GrayPeriod::content. Null if there is none, or if it is no longer kept.
  Result<ReleasePtr> get_gray_content(const ConfigAddress& address, Revision revision) const;
  // The contents that the gray releases of a config have had, latest first; and those of one revision, by key.
  Result<std::vector<GrayContentInfo>> list_gray_contents(const ConfigAddress& address) const;
  Result<std::vector<GrayContentInfo>> list_revision_gray_contents(Revision revision) const;

  // With its visible configs. not_found if there are none, or if it has ended and is no longer in the recent changes.
  Result<RolloutStatus> get_rollout(const std::string& name, const VisibilityFilter& visibility_filter) const;

  // See tables/mapping_rows.h. The latest kMaxMappings, oldest first.
  Result<std::vector<MappingChange>> list_mapping_changes() const;
  // What the restore with this revision has restored; zeros if it is none.
  struct RestoredBackup {
    Revision revision = 0;
    Timestamp created_at{};
  };
  Result<RestoredBackup> get_restored_backup(Revision restore_revision) const;

  Result<std::vector<Environment>> list_environments() const;
  Result<Page<Application>> list_applications(
      const PageRequest& page, const std::function<bool(const std::string& name)>& visibility_filter = {}) const;
  Result<Application> get_application(const std::string& name) const;
  // Sets Application::changed: when a config of it was last changed in an environment in which it is visible.
  // `visibility_filter` gets keys without cluster and name.
  Result<> fill_last_change_times(std::span<Application> applications, const VisibilityFilter& visibility_filter) const;
  // Empty if the revision has none there, or is no longer kept.
  Result<std::string> get_revision_comment(Revision revision, const std::string& environment,
                                           const std::string& application) const;
  // Whether a config of the application was ever published, also if the application was deleted.
  Result<bool> has_releases(const std::string& application) const;
  // The patterns for all applications first, if there are any, then by application.
  Result<std::vector<EnvironmentKeyPatterns>> list_environment_keys() const;
  Result<std::vector<Cluster>> list_clusters(const std::string& environment,
                                             const std::string& application) const;  // "" is any

  // Latest first, with numbers greater than `after_id`.
  Result<Page<AuditRecord>> list_audit_records(const AuditFilter& filter, const PageRequest& page,
                                               std::uint64_t after_id = 0) const;

  // The addresses of successful logins from the stored audit records, latest first, without duplicates. From the last
  // commit.
  Result<std::vector<LoginRecord>> list_recent_logins(std::size_t limit) const;

  // Retention rules. Ages are measured by the cluster's clock (store/state/cluster_clock.h).
  struct RetentionPolicy {
    std::uint64_t max_releases_per_config = 0;  // number of latest versions of each config
    std::chrono::milliseconds audit_ttl{0};     // maximum age of audit records
    // How long a release is kept after it was replaced, a config after it was deleted, a change request after it was
    // closed, and an access key after it was revoked.
    std::chrono::milliseconds history_ttl = std::chrono::milliseconds::max();
    // Revoked tokens are kept for this time, even if they have expired by this node's clock.
    std::chrono::milliseconds revoked_token_ttl = std::chrono::hours(24);
    std::uint64_t max_inactive_access_keys = 1000;  // number of latest access keys that were revoked or have expired
  };
  // Rows that may be deleted, oldest first, up to a limit; with an archive, only rows that the archive has.
  struct PurgeCandidates {
    std::vector<std::uint64_t> release_ids;             // ids of releases
    std::vector<std::uint64_t> tombstone_ids;           // of the configs of which nothing else is left after that
    std::vector<std::uint64_t> change_request_numbers;  // numbers
    std::string next_address;                           // `start_address` of the next call
    std::uint64_t max_audit_id = 0;                     // audit records up to this id
    std::vector<std::string> revoked_token_ids, access_key_ids;
    ArchiveProgress archive_progress;              // as last reported to the state
    std::chrono::milliseconds cluster_elapsed{0};  // the time of the cluster's clock
  };
  // Looks at the releases of some thousand configs, from the key `start_address` on.
  Result<PurgeCandidates> find_purge_candidates(const RetentionPolicy& policy, Timestamp now, std::size_t limit,
                                                const std::string& start_address = {}) const;
  Result<PurgeWatermark> get_purge_watermark() const;
  // Releases of this key with a lower id are those of an earlier config, which was forgotten.
  Result<std::uint64_t> get_first_release_id(const ConfigAddress& address) const;

  // By name.
  Result<std::vector<Subscription>> list_subscriptions() const;
  // Latest first, of those in the given state. not_found when there is no such subscription.
  Result<Page<NotificationDelivery>> list_deliveries(const std::string& subscription_name,
                                                     std::optional<NotificationDelivery::State> state,
                                                     const PageRequest& page) const;

  // The error that the encoded log::Command would get if it were applied now. Otherwise the encoded log::Outcome, of
  // which only `dependents` is complete. Changes nothing.
  Result<std::string> dry_run_command(std::string_view encoded_command) const;

  // Totals that are cheap to calculate. From the last commit, so that they also work on a node that cannot write.
  struct RowCounts {
    std::uint64_t environments, applications, releases, drafts, users, access_keys, audit_records;
  };
  Result<RowCounts> count_rows() const;

  // A checksum of the whole state, to compare nodes: equal on all nodes that have applied the log up to the same entry.
  // Reads everything.
  struct Checksum {
    std::uint64_t applied_index = 0;  // Raft index of the latest command in it
    Revision revision = 0;
    std::string sha256;
  };
  Result<Checksum> compute_checksum() const;

 private:
  struct Impl;
  Queries(std::shared_ptr<const Impl> impl, Deadline deadline);
  template <class QueryFn>
  std::invoke_result_t<const QueryFn&, Database&> query(const QueryFn& query_fn) const;
  template <class QueryFn>
  std::invoke_result_t<const QueryFn&, Database&> query_committed(const QueryFn& query_fn) const;
  template <class QueryFn>
  std::invoke_result_t<const QueryFn&, Database&, const IndexReader&> query_indexed(const QueryFn& query_fn) const;

  std::shared_ptr<const Impl> impl_;
  Deadline deadline_;
};

}  // namespace cc::state
