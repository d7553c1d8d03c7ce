// Everything that the services of one I/O thread need.
#pragma once

#include <any>
#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "base/async/inbox.h"
#include "base/clock.h"
#include "base/counter_map.h"
#include "base/result.h"
#include "model/gray.h"
#include "model/name_mappings.h"
#include "model/release_source.h"
#include "model/types.h"
#include "server/identity/lockout.h"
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
#include "server/service/response_cache.h"
#include "server/service/response_queue.h"
#include "server/service/selection_cache.h"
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
struct SelectedSources;

// One request: caller, address, id, deadline.
struct RequestContext {
  mutable identity::CallerPtr caller;  // authorize() chooses among the access keys of a workload
  std::string client_ip;
  std::string request_id;  // identifies the request in logs and audit records
  SteadyTime deadline{};
  SessionPtr session;             // the session of `caller`; set for requests that may wait
  std::string idempotency_key;    // a change with the same key and actor is made only once; empty: no key
  std::uint64_t fingerprint = 0;  // tells a retry from another request with that key: server/api/request_fingerprint.h
  std::uint64_t previous_fingerprint = 0;  // the same with ServiceSettings::previous_jwt_secret; 0 without one
  std::string
      emergency_reason{};       // the reason to publish despite missing approvals or a freeze time; empty: no emergency
  InstanceIdentity instance{};  // by which gray releases select the release for a read
  bool dry_run = false;         // changes are only checked: see server/service/propose.h
  std::string forwarded_by{};   // the observer that has forwarded the request; empty: none
  std::optional<FreshnessProof> freshness{};  // without it, the call cannot make a change
  std::optional<PipelineRun> pipeline{};      // the contents come from files: configs/pipeline_check.h
  // Where the request notes the secrets that it opens (secrets/secret_access.h). Null for a job.
  std::any* secret_accesses = nullptr;

  // Whose quotas and shares the request uses.
  identity::Owner owner() const { return caller ? caller->owner(client_ip) : identity::Owner::from_ip(client_ip); }
};

// The settings that services need. They do not change while the node runs.
struct ServiceSettings {
  SizeLimits limits{};
  std::string jwt_secret;                             // empty on a node that can only be an observer
  std::string previous_jwt_secret{};                  // what it has signed is also accepted; empty: none
  std::string encryption_key{};                       // the setting security.encryption_key, which decrypts the keyring
  std::chrono::milliseconds request_timeout{30'000};  // for one request, except long polls
  std::chrono::milliseconds token_lifetime{std::chrono::hours(24)};
  std::string node_version{};
  std::vector<std::string> node_public_keys{};  // the public keys of raft.secret and of its previous value, for probes
  std::string sso_url{};                        // the setting sso.url
  std::string sso_name{};                       // display name of the single sign-on provider; empty: none
  bool has_ldap = false;                        // ldap.servers is set; also on an observer, which forwards logins
  bool allow_local_passwords = true;            // the setting security.allow_local_passwords
  bool is_development = false;                  // the setting app_env
};

// The parts of the node that all I/O threads share. They are thread-safe, and outlive the threads.
struct SharedDependencies {
  const Clock& clock;
  consensus::Log& log;
  const state::Queries& queries;
  WorkerPools& workers;
  ResponseCache& response_cache;
  identity::Lockout& lockout;
  identity::PasswordChecker& password_checker;
  LoginQueue& login_queue;
  AuditWriter& audit;
  archive::Archive* archive = nullptr;                           // null: this node has no archive
  const redis::EdgeCopy* edge_copy = nullptr;                    // null: this node has no Redis
  InstanceRegistry* instances = nullptr;                         // null: clients are not recorded
  const RecentMetrics* recent_metrics = nullptr;                 // null: no metrics are kept
  BackupCatalog* backups = nullptr;                              // null: this node has no backups
  const notifications::Options* notification_options = nullptr;  // null: this node sends no notifications
  // Whether the files of this node may still have keys that the keyring has retired. Not set: they have none.
  std::function<bool()> has_retired_keys{};
  ldap::Client* ldap = nullptr;            // null: this node asks no LDAP directory
  LoginQueue* ldap_login_queue = nullptr;  // set with `ldap`; on the threads of Work::ldap
};

// Its own members belong to one I/O thread, and need no locks.
struct ServiceContext : ServiceSettings, SharedDependencies {
  asio::io_context& io;

  // This thread's copy of the state. The pointers are replaced when the state changes.
  view::ConfigView& view;
  identity::UserDirectoryPtr user_directory;
  encryption::KeyringPtr keyring{};  // null: contents are not encrypted
  std::shared_ptr<const state::SchemaSet> schemas = std::make_shared<const state::SchemaSet>();
  std::shared_ptr<const NameMappings> mappings = std::make_shared<const NameMappings>();
  std::string cluster_id{};
  std::string timeline{};        // state::Timeline::id
  Revision purged_revision = 0;  // the view may lack the tombstones up to this revision: store/state/purge_watermark.h
  std::uint32_t command_version = state::kLatestCommandVersion;  // of the commands that may be proposed
  PropagationQueue pending_propagations{};

  // Its requests.
  bool draining = false;  // the node will stop soon, but still serves requests: load balancers should use another node
  bool stopping = false;  // set by cancel_all_waits()
  SessionCache sessions{};
  std::array<WorkerQueueUsage, kWorkKindCount> worker_queue_usage{};  // tasks on the worker threads, by type
  WorkerQueueUsage import_queue_usage{};                              // imports that are unpacked but not committed
  std::unique_ptr<Inbox<LogResponse>> log_responses = std::make_unique<Inbox<LogResponse>>(io, deliver_log_response);
  std::shared_ptr<const void> barrier_refcount = std::make_shared<char>();  // each read barrier in the log holds a copy
  std::unique_ptr<RaftCluster> cluster = make_raft_cluster(log);
  ResponseQueues response_queues{};
  ResponseQueues selection_queues{};  // a slow search for sources keeps its turn while it uses response_queues
  CpuBudget cpu_budget{};
  WatchMemoryBudget watch_memory{};

  // Its caches and counters.
  FlatConfigCache flat_config_cache{};
  ResponseCache::ThreadCache& thread_response_cache = response_cache.add_thread_cache();
  SelectionCache<SelectedSources> sources_cache{};
  SelectionCache<ConfigListing> listing_cache{};
  SelectionCache<ApplicationConfigs> application_configs_cache{};
  // Reads of existing configs by environment; notifications of watchers are not counted.
  std::unique_ptr<CounterMap> read_counts = std::make_unique<CounterMap>();
  ReadDeduplicator read_deduplicator{};
  RecentProbes recent_probes{};
  RecentCommits recent_commits{};
};

// Replaces the directory. Wakes waiting requests whose session has ended or whose permissions have changed.
void replace_user_directory(ServiceContext& services, identity::UserDirectoryPtr directory);
// Replaces the mappings. If they differ, wakes all waiting requests, which may now be for other configs, and returns
// true.
bool replace_mappings(ServiceContext& services, std::shared_ptr<const NameMappings> mappings);
// Ends the sessions of tokens that were revoked after the directory was created.
void revoke_tokens(ServiceContext& services, const identity::RevokedTokens& tokens);
// Ends all waiting requests, because the node stops. New ones do not wait.
void cancel_all_waits(ServiceContext& services);

}  // namespace cc::service
