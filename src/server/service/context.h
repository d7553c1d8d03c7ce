// The two arguments of a service function: the state of an I/O thread, and the request that it is handling.
#pragma once

#include <any>
#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "base/async/inbox.h"
#include "base/clock.h"
#include "base/counter_map.h"
#include "base/result.h"
#include "model/changes/overlay.h"
#include "model/name_mappings.h"
#include "model/release_provenance.h"
#include "model/types.h"
#include "server/identity/login_lockout.h"
#include "server/identity/user_directory.h"
#include "server/service/access/session_cache.h"
#include "server/service/await_log.h"
#include "server/service/cluster/probes.h"
#include "server/service/cluster/propagation.h"
#include "server/service/cluster/raft_cluster.h"
#include "server/service/freshness.h"
#include "server/service/instances/instance_registry.h"
#include "server/service/reads/flat_config_cache.h"
#include "server/service/recent_commits.h"
#include "server/service/release_selection_cache.h"
#include "server/service/response_cache.h"
#include "server/service/response_queue.h"
#include "server/service/watch_memory.h"
#include "server/service/worker_pools.h"
#include "store/consensus/log.h"
#include "store/encryption/keyring.h"
#include "store/state/command_version.h"
#include "store/state/queries/queries.h"
#include "store/state/schemas/schema_rows.h"
#include "store/view/config_view.h"

namespace cc::log {
class Command;
class Outcome;
}  // namespace cc::log

namespace cc::archive {
class Archive;
}
namespace cc::identity {
class PasswordChecker;
}
namespace cc::ldap {
class Client;
}
namespace cc::redis {
class EdgeCopy;
}  // namespace cc::redis
namespace cc::notifications {
struct Options;
}  // namespace cc::notifications

namespace cc::service {

class AuditWriter;
class BackupCatalog;
class LoginQueue;
class RecentMetrics;
struct ApplicationConfigs;
struct ConfigListing;
struct ResolvedPropertySources;

// Describes one request. It must outlive the coroutines that take it by reference.
struct RequestContext {
  mutable identity::CallerPtr caller;  // mutable because authorize() selects among a workload's access keys
  std::string client_ip;
  std::string request_id;  // identifies the request in logs and audit records
  SteadyTime deadline{};
  SessionPtr session;           // the session of `caller`; set for requests that may wait
  std::string idempotency_key;  // changes with the same key and actor are applied only once; may be empty
  // Distinguishes a retry from a different request with the same key (see server/api/request_fingerprint.h).
  std::uint64_t request_fingerprint = 0;
  // Computed with ServiceSettings::previous_jwt_secret, or 0 without one.
  std::uint64_t previous_request_fingerprint = 0;
  // The reason for publishing despite missing approvals or a freeze. Empty unless this is an emergency.
  std::string emergency_reason{};
  InstanceIdentity instance{};                     // determines which changes in progress a read sees
  bool dry_run = false;                            // changes are checked but not applied; see propose()
  std::string forwarded_by{};                      // the observer that forwarded the request, if any
  std::optional<FreshnessProof> freshness{};       // required by propose()
  std::optional<CiPipelineRun> ci_pipeline_run{};  // set if the contents come from files; see configs/pipeline_check.h
  // Records the secrets that the request reveals (see secrets/secret_access.h). Not owned. Null for background jobs.
  std::any* secret_accesses = nullptr;
  mutable bool is_urgent = false;  // see UrgentScope in run_on_worker.h

  // Returns the owner whose quotas the request counts against.
  identity::QuotaOwner quota_owner() const {
    return caller ? caller->quota_owner(client_ip) : identity::QuotaOwner::from_ip(client_ip);
  }
};

// The settings that services need. They do not change while the node runs.
struct ServiceSettings {
  SizeLimits limits{};
  std::string jwt_secret;                             // empty on a node that can only be an observer
  std::string previous_jwt_secret{};                  // its signatures are still accepted; may be empty
  std::string encryption_key{};                       // the setting security.encryption_key, which decrypts the keyring
  std::chrono::milliseconds request_timeout{30'000};  // does not apply to long polls
  std::chrono::milliseconds token_lifetime{std::chrono::hours(24)};
  std::string node_version{};
  std::vector<std::string> node_public_keys{};  // the public keys of raft.secret and of its previous value, for probes
  std::string sso_url{};                        // server.url, if single sign-on is on
  std::string sso_name{};                       // display name of the single sign-on provider, if any
  bool has_ldap = false;                        // ldap.servers is set; also on an observer, which forwards logins
  bool allow_local_passwords = true;            // the setting security.allow_local_passwords
  bool is_development = false;                  // the setting app_env
};

// The components that all I/O threads share. They are thread-safe, owned by the node, and outlive the threads.
struct SharedDependencies {
  const Clock& clock;
  consensus::Log& log;
  const state::Queries& queries;
  WorkerPools& workers;
  ResponseCache& response_cache;
  identity::LoginLockout& lockout;
  identity::PasswordChecker& password_checker;
  LoginQueue& login_queue;
  AuditWriter& audit_writer;
  archive::Archive* archive = nullptr;                           // null if this node has no archive
  const redis::EdgeCopy* edge_copy = nullptr;                    // null if this node has no Redis
  InstanceRegistry* instances = nullptr;                         // null if instances are not tracked
  const RecentMetrics* recent_metrics = nullptr;                 // null if no metrics are kept
  BackupCatalog* backups = nullptr;                              // null if this node has no backups
  const notifications::Options* notification_options = nullptr;  // null if this node sends no notifications
  // Returns true if this node's files may still contain keys that the keyring has retired. If unset, they do not.
  std::function<bool()> has_retired_encryption_keys{};
  ldap::Client* ldap = nullptr;            // null if this node does not query an LDAP directory
  LoginQueue* ldap_login_queue = nullptr;  // set together with `ldap`; runs on the WorkKind::ldap pool
};

// The state of one I/O thread. The members declared here belong to that thread and need no locks. A worker must not
// read those that change, so capture copies of the shared pointers that it needs.
struct ServiceContext : ServiceSettings, SharedDependencies {
  asio::io_context& io;

  // This thread's copy of the replicated state. The pointers are replaced when the state changes, which can happen at
  // any co_await.
  view::ConfigView& view;
  identity::UserDirectoryPtr user_directory;
  encryption::KeyringPtr keyring{};  // null if contents are not encrypted
  std::shared_ptr<const state::SchemaSet> schemas = std::make_shared<const state::SchemaSet>();
  std::shared_ptr<const NameMappings> mappings = std::make_shared<const NameMappings>();
  std::string cluster_id{};
  std::string timeline_id{};     // state::Timeline::id
  Revision purged_revision = 0;  // tombstones up to this revision may be gone; see store/state/purge_watermark.h
  std::uint32_t command_version = state::kLatestCommandVersion;  // the highest version that may be proposed
  PropagationQueue pending_propagations{};

  // State of this thread's requests.
  bool draining = false;  // still serving, but about to stop, so load balancers should use another node
  bool stopping = false;  // set by cancel_waiting_requests()
  SessionCache sessions{};
  std::array<WorkerQueueUsage, kWorkKindCount> worker_queue_usage{};  // indexed by WorkKind
  WorkerQueueUsage import_queue_usage{};                              // imports that are unpacked but not committed
  std::unique_ptr<Inbox<LogResponse>> log_responses = std::make_unique<Inbox<LogResponse>>(io, deliver_log_response);
  std::shared_ptr<const void> barrier_refcount = std::make_shared<char>();  // each read barrier in the log holds a copy
  std::unique_ptr<RaftCluster> raft_cluster = make_raft_cluster(log);
  ResponseWaitersByOwner response_queues{};
  // Separate from response_queues, because a slow source selection holds its ticket while it waits in those.
  ResponseWaitersByOwner property_source_queues{};
  CpuBudget cpu_budget{};
  CpuBudget check_budget{};  // only for content checks that were unusually slow
  WatchMemoryBudget watch_memory{};

  // Caches and counters.
  FlatConfigCache flat_config_cache{};
  ResponseCache::ThreadCache& thread_response_cache = response_cache.add_thread_cache();
  // For some thousand applications. Most of what it counts is shared with `flat_config_cache`.
  ReleaseSelectionCache<ResolvedPropertySources> sources_cache{64u << 20};
  ReleaseSelectionCache<ConfigListing> listing_cache{};
  ReleaseSelectionCache<ApplicationConfigs> application_configs_cache{};
  // Reads of existing configs by environment; notifications of watchers are not counted.
  std::unique_ptr<CounterMap> read_counts = std::make_unique<CounterMap>();
  ReadDeduplicator read_deduplicator{};
  RecentProbeTracker recent_probes{};
  RecentCommits recent_commits{};
  std::unordered_map<std::string, Revision> undisturbed_revisions{};  // see configs/pipeline_check.h
};

// Replaces the user directory, and wakes waiting requests whose session has ended or whose permissions have changed.
void replace_user_directory(ServiceContext& services, identity::UserDirectoryPtr directory);
// Replaces the mappings. If they differ, wakes all waiting requests, which may now be for other configs, and returns
// true.
bool replace_mappings_if_changed(ServiceContext& services, std::shared_ptr<const NameMappings> mappings);
// Ends the sessions of tokens that were revoked after the directory was created.
void revoke_tokens(ServiceContext& services, const identity::RevokedTokens& tokens);
// Ends all waiting requests at shutdown. Later requests do not wait.
void cancel_waiting_requests(ServiceContext& services);

}  // namespace cc::service
