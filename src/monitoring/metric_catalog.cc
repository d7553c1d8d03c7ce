#include "monitoring/metric_catalog.h"

#include <algorithm>
#include <array>

namespace cc::monitoring {
namespace {

using enum MetricType;

// The values of MetricInfo::export_condition.
constexpr std::string_view kAlways = "always";
constexpr std::string_view kAfterFirstEvent = "after the first request";
constexpr std::string_view kHasEnvironments = "once there is an environment";
constexpr std::string_view kLeader = "on the leader";
constexpr std::string_view kMultiNodeLeader = "on the leader of several nodes";
constexpr std::string_view kArchive = "with an archive";
constexpr std::string_view kEdge = "with an edge copy";
constexpr std::string_view kTls = "with TLS";
constexpr std::string_view kBackup = "with backups";
constexpr std::string_view kMaintenance = "unless maintenance.schedule.enabled is false";
constexpr std::string_view kHostExporter = "after maintenance of an installation, by the exporter of the host";
constexpr std::string_view kLoadBalancer = "on load balancers, by the exporter of the host";

constexpr auto kCatalog = std::to_array<MetricInfo>({
    {"config_center_info", gauge, "bool", "version,node_id", kAlways, "1; the labels say which version runs here"},
    {"config_center_http_requests_total", counter, "requests", "route,method,status", kAfterFirstEvent,
     "Requests answered"},
    {"config_center_http_request_duration_seconds", histogram, "seconds", "route", kAfterFirstEvent,
     "Time from the end of a request to the end of its response, excluding watches and long polls"},
    {"config_center_http_connections", gauge, "connections", "", kAlways, "Open client connections"},
    {"config_center_http_connections_max", gauge, "connections", "", kAlways,
     "Connection limit; at the limit, a new connection replaces an idle one or gets 503"},
    {"config_center_http_body_bytes", gauge, "bytes", "", kAlways, "Memory used by the bodies of requests in progress"},
    {"config_center_http_answer_bytes", gauge, "bytes", "", kAlways,
     "Memory used by responses that are being built or sent, excluding shared content"},
    {"config_center_http_answer_max_bytes", gauge, "bytes", "", kAlways,
     "Limit of that memory, and of request bodies (server.transfer_memory); requests beyond it get 503"},
    {"config_center_answer_cache_hits_total", counter, "responses", "", kAlways,
     "Merged, encoded or compressed responses served from the cache"},
    {"config_center_answer_cache_misses_total", counter, "responses", "", kAlways,
     "Such responses that had to be built"},
    {"config_center_answer_cache_evictions_total", counter, "responses", "", kAlways,
     "Responses evicted because the cache was full"},
    {"config_center_answer_cache_bytes", gauge, "bytes", "", kAlways, "Memory used by cached responses"},
    {"config_center_answer_cache_max_bytes", gauge, "bytes", "", kAlways,
     "Limit of that memory: 1/16 of the node's memory, at most 256 MiB"},
    {"config_center_watchers", gauge, "watchers", "", kAlways, "Requests waiting for a change"},
    {"config_center_watch_delay_seconds", histogram, "seconds", "", kAlways,
     "From a commit until the last watcher of an I/O thread was answered"},
    {"config_center_configs", gauge, "configs", "", kAlways, "Published configs"},
    {"config_center_config_bytes", gauge, "bytes", "", kAlways, "Content of all published configs in memory"},
    {"config_center_unloadable_configs", gauge, "configs", "", kAlways,
     "Configs that this node cannot load, and so does not serve"},
    {"config_center_index_lag", gauge, "entries", "", kAlways,
     "Releases, audit records and revisions that the search index lacks"},
    {"config_center_revision", gauge, "revision", "", kAlways, "Latest revision that this node serves"},
    {"config_center_reads_total", counter, "reads", "environment", kHasEnvironments,
     "Reads of existing configs, excluding responses to watchers"},
    {"config_center_publishes_total", counter, "releases", "environment", kHasEnvironments,
     "Releases published, rollbacks and imports included"},
    {"config_center_deletes_total", counter, "configs", "environment", kHasEnvironments, "Configs deleted"},
    {"config_center_changes_total", counter, "changes", "environment,outcome", kHasEnvironments,
     "Changes that have ended: published, stopped or closed. rolled_back counts automatic rollbacks"},
    {"config_center_changes", gauge, "changes", "environment,state", kHasEnvironments,
     "Changes that are open, rolling_out, paused or baking, or failing while baking and not rolled back"},
    {"config_center_instances", gauge, "instances", "state", kLeader,
     "On the leader: the programs of all nodes, by the worst state of their configs"},
    {"config_center_logins_total", counter, "logins", "outcome", kAlways,
     "Logins with a password, by how they ended: done, unauthenticated for a wrong name or password, exhausted while "
     "locked out, or another error code"},
    {"config_center_permission_denials_total", counter, "requests", "", kAlways,
     "Requests denied for lack of permission"},
    {"config_center_access_keys_expiring", gauge, "keys", "", kAlways,
     "Access keys in their last 14 days, or in the last third of a shorter life"},
    {"config_center_ldap_check_failing", gauge, "bool", "", kAlways,
     "1 on the leader while it cannot compare all users with the LDAP directory"},
    {"config_center_audit_backlog_records", gauge, "records", "", kAlways,
     "Audit records on the disk of this node that the cluster does not have yet; at 200,000 users get no secrets"},
    {"config_center_audit_blocked", gauge, "bool", "at", kAlways,
     "1 if audit records cannot be written: to the disk of this node, to the cluster for a minute, or to audit_file"},
    {"config_center_commit_duration_seconds", histogram, "seconds", "", kAlways,
     "From proposing a command to its commit"},
    {"config_center_log_write_duration_seconds", histogram, "seconds", "", kAlways,
     "Time to write one batch of entries to the Raft log and sync it to disk"},
    {"config_center_apply_duration_seconds", histogram, "seconds", "", kAlways,
     "Time to apply one batch of commands to the state"},
    {"config_center_applied_commands_total", counter, "commands", "", kAlways, "Commands applied since the start"},
    {"config_center_failed_commands_total", counter, "commands", "", kAlways,
     "Commands that were undone because they hit a bug"},
    {"config_center_raft_role", gauge, "bool", "role", kAlways, "1 for the node's current role"},
    {"config_center_raft_has_leader", gauge, "bool", "", kAlways, "1 when this node knows a leader"},
    {"config_center_raft_leader_id", gauge, "node", "", kAlways,
     "ID of the leader, as far as this node knows; 0 if there is none, or if its raft.node_id is a name"},
    {"config_center_raft_leader", gauge, "bool", "leader", kAlways, "1 for the leader, as far as this node knows"},
    {"config_center_stale", gauge, "bool", "", kAlways,
     "1 while this node may serve old data: it has no contact with a leader, is behind it, or is slow"},
    {"config_center_clock_ahead_seconds", gauge, "seconds", "", kAlways,
     "How far the clock of this node is ahead of those of the other nodes; negative: behind; 0 below a second"},
    {"config_center_raft_term", gauge, "term", "", kAlways, "Raft term"},
    {"config_center_raft_commit_index", gauge, "entry", "", kAlways, "Latest committed entry"},
    {"config_center_raft_applied_index", gauge, "entry", "", kAlways, "Latest applied entry"},
    {"config_center_raft_last_index", gauge, "entry", "", kAlways, "Latest entry of the log"},
    {"config_center_raft_snapshot_index", gauge, "entry", "", kAlways, "Entry that the latest snapshot was taken at"},
    {"config_center_raft_snapshot_bytes", gauge, "bytes", "", kAlways, "Size of the latest snapshot"},
    {"config_center_raft_members", gauge, "nodes", "membership", kAlways,
     "Nodes in the cluster: voters, observers and joining nodes"},
    {"config_center_raft_voters_reachable", gauge, "nodes", "", kLeader,
     "On the leader: voters with recent contact, itself included"},
    {"config_center_raft_peer_reachable", gauge, "bool", "peer", kMultiNodeLeader,
     "On the leader: 1 when it had contact with that node recently"},
    {"config_center_raft_peer_lag", gauge, "entries", "peer", kMultiNodeLeader,
     "On the leader: entries of its log that the node does not have yet"},
    {"config_center_raft_elections_total", counter, "elections", "", kAlways, "Elections this node took part in"},
    {"config_center_raft_snapshots_total", counter, "snapshots", "", kAlways, "Snapshots taken since the start"},
    {"config_center_proposals_total", counter, "commands", "", kAlways, "Commands proposed on this node"},
    {"config_center_proposals_failed_total", counter, "commands", "", kAlways, "Proposals that were not committed"},
    {"config_center_proposals_pending", gauge, "commands", "", kAlways, "Proposals in flight"},
    {"config_center_log_trouble", gauge, "bool", "", kAlways,
     "1 while the log cannot be written (disk full, I/O error)"},
    {"config_center_oldest_work_seconds", gauge, "seconds", "kind", kAlways,
     "Age of the oldest unfinished work of this node: a write, an apply or a commit; 0 for the other kinds"},
    {"config_center_stalled", gauge, "bool", "", kAlways,
     "1 while that work is older than two election timeouts, and than two seconds"},
    {"config_center_slow", gauge, "bool", "", kAlways,
     "1 while this node writes or applies much more slowly than a majority of the voters"},
    {"config_center_left_behind", gauge, "bool", "", kAlways,
     "1 while this node is not ready, because it stays stale and another node of its site is not"},
    {"config_center_state_differing_nodes", gauge, "nodes", "", kAlways,
     "Nodes whose state differs from this node's after the same log entries"},
    {"config_center_state_replaced_timestamp_seconds", gauge, "seconds", "", kAlways,
     "When the node last set a corrupt or differing state aside; 0 if it keeps none"},
    {"config_center_log_bytes", gauge, "bytes", "", kAlways, "Raft log and snapshots on disk"},
    {"config_center_archive_up", gauge, "bool", "", kArchive, "1 while the archive is reachable and being written"},
    {"config_center_archive_writing", gauge, "bool", "", kArchive,
     "1 on the node that writes the archive, which is the leader"},
    {"config_center_archive_revision", gauge, "revision", "", kArchive,
     "Everything up to this revision is in the archive"},
    {"config_center_archive_lag_revisions", gauge, "revisions", "", kArchive,
     "Revisions that this node has and the archive does not"},
    {"config_center_archive_lag_seconds", gauge, "seconds", "", kArchive,
     "Age of the oldest change that the archive does not have"},
    {"config_center_archive_batches_total", counter, "batches", "", kArchive, "Batches written"},
    {"config_center_archive_errors_total", counter, "errors", "", kArchive, "How often writing was interrupted"},
    {"config_center_archive_connects_total", counter, "connections", "", kArchive, "Connections opened to PostgreSQL"},
    {"config_center_archive_went_back_total", counter, "times", "", kArchive,
     "Times the archive was found to have lost data"},
    {"config_center_archive_connections", gauge, "connections", "", kArchive, "Open connections to PostgreSQL"},
    {"config_center_archive_connections_in_use", gauge, "connections", "", kArchive,
     "Connections to PostgreSQL in use"},
    {"config_center_state_bytes", gauge, "bytes", "", kAlways, "State file on disk, its journal included"},
    {"config_center_disk_free_bytes", gauge, "bytes", "", kAlways, "Free space under the data directory"},
    {"config_center_disk_free_min_bytes", gauge, "bytes", "", kAlways,
     "Free space below which the node refuses changes (server.min_free_disk)"},
    {"config_center_edge_up", gauge, "bool", "", kEdge,
     "1 while the edge copy in Redis is being updated, as far as this node knows"},
    {"config_center_edge_revision", gauge, "revision", "", kEdge, "Everything up to this revision is in the edge copy"},
    {"config_center_edge_lag_revisions", gauge, "revisions", "", kEdge,
     "Revisions that the edge copy does not have yet"},
    {"config_center_edge_lag_seconds", gauge, "seconds", "", kEdge,
     "Age of the oldest release that the edge copy does not have yet"},
    {"config_center_edge_batches_total", counter, "batches", "", kEdge,
     "Batches that this node has written to the edge copy"},
    {"config_center_edge_errors_total", counter, "errors", "", kEdge, "Times this node failed to write the edge copy"},
    {"config_center_edge_connects_total", counter, "connections", "", kEdge,
     "Connections opened to write the edge copy"},
    {"config_center_edge_went_back_total", counter, "times", "", kEdge,
     "Times the edge copy lost data, for example in a failover, and was rewritten from that point"},
    {"config_center_tls_certificate_expiry_timestamp_seconds", gauge, "seconds", "use", kTls,
     "Expiry of the certificate that the node presents to clients or to other nodes, Unix time"},
    {"config_center_backup_last_success_timestamp_seconds", gauge, "seconds", "", kBackup,
     "When the last successful backup was made, Unix time; no sample if the node knows none"},
    {"config_center_backup_last_attempt_timestamp_seconds", gauge, "seconds", "", kBackup,
     "Start of the last backup of this node, Unix time; no sample before the first one since its start"},
    {"config_center_backup_last_verified_timestamp_seconds", gauge, "seconds", "", kBackup,
     "When a backup was last verified, Unix time; no sample if the node knows none"},
    {"config_center_backup_last_restore_failure_timestamp_seconds", gauge, "seconds", "", kBackup,
     "When a trial restore last failed on this node, Unix time; no sample if none has since its start"},
    {"config_center_backup_last_bytes", gauge, "bytes", "", kBackup, "Size of the last successful backup"},
    {"config_center_backup_last_duration_seconds", gauge, "seconds", "", kBackup,
     "Duration of the last successful backup"},
    {"config_center_backup_success_total", counter, "backups", "", kBackup, "Backups that succeeded"},
    {"config_center_backup_failures_total", counter, "backups", "", kBackup, "Backups that failed"},
    {"config_center_maintenance_last_success_timestamp_seconds", gauge, "seconds", "", kMaintenance,
     "Last successful maintenance of the data directory, Unix time; 0 if none since the node started"},
    {"config_center_maintenance_success_total", counter, "times", "", kMaintenance,
     "Successful maintenance runs on the data directory"},
    {"config_center_maintenance_failures_total", counter, "times", "", kMaintenance,
     "Failed maintenance runs on the data directory"},
    {"config_center_maintenance_of_hosts_last_success_timestamp_seconds", gauge, "seconds", "", kHostExporter,
     "When `deploy maintenance run` last succeeded on the host, Unix time"},
    {"config_center_notifications_delivered_total", counter, "messages", "", kAlways,
     "Notifications that their receivers have accepted; sent by the leader"},
    {"config_center_notifications_refused_total", counter, "attempts", "", kAlways,
     "Failed attempts to send a notification, which is then retried"},
    {"config_center_notifications_given_up_total", counter, "messages", "", kAlways,
     "Notifications dropped after notifications.give_up_after"},
    {"config_center_notifications_failing_receivers", gauge, "receivers", "", kAlways,
     "Receivers that are currently failing to accept a notification"},
    {"config_center_virtual_address_held", gauge, "bool", "address", kLoadBalancer,
     "1 on the load balancer that has the virtual address"},
    {"process_resident_memory_bytes", gauge, "bytes", "", kAlways, "Resident memory"},
    {"process_virtual_memory_bytes", gauge, "bytes", "", kAlways, "Virtual memory"},
    {"process_cpu_seconds_total", counter, "seconds", "", kAlways, "User and system time"},
    {"process_open_fds", gauge, "files", "", kAlways, "Open file descriptors"},
    {"process_max_fds", gauge, "files", "", kAlways, "Limit of open file descriptors"},
    {"process_threads", gauge, "threads", "", kAlways, "Threads"},
    {"process_start_time_seconds", gauge, "seconds", "", kAlways, "When the process started, Unix time"},
});

constexpr auto kLabels = std::to_array<LabelInfo>({
    {"version", "the version of the program", 1},
    {"node_id", "the ID of this node", 1},
    {"route", "the declared routes of the API, never a path; none if no route matched", 60},
    {"method", "the methods that the server knows", 7},
    {"status", "HTTP status codes", 40},
    {"environment", "environments that have or had configs; made by administrators", 0},
    {"outcome", "done, or one of the error codes; for a change, how it ended", 12},
    {"state", "the states of changes or of instances", 11},
    {"role", "unavailable, follower, candidate, leader", 4},
    {"membership", "voter, observer, joining", 3},
    {"kind", "write, apply, commit", 3},
    {"peer", "the other nodes of the cluster", 0},
    {"leader", "the nodes of the cluster, one at a time", 1},
    {"use", "clients, nodes", 2},
    {"at", "disk, cluster, audit_file", 3},
    {"address", "the virtual address", 1},
    {"le", "the upper bounds of a histogram's buckets", 16},
});

}  // namespace

std::span<const LabelInfo> label_catalog() {
  return kLabels;
}

std::string_view to_string(MetricType type) noexcept {
  switch (type) {
    case counter:
      return "counter";
    case gauge:
      return "gauge";
    case histogram:
      return "histogram";
  }
  return "gauge";
}

std::span<const MetricInfo> metric_catalog() {
  return kCatalog;
}

const MetricInfo* find_metric(std::string_view name) {
  const auto found = std::ranges::find(kCatalog, name, &MetricInfo::name);
  return found == kCatalog.end() ? nullptr : found;
}

}  // namespace cc::monitoring
