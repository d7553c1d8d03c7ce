#include "server/node/monitoring/metrics.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <map>
#include <sstream>

#include <boost/asio/post.hpp>
#include <boost/asio/use_future.hpp>
#include <fmt/format.h>

#include "base/mutex.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "model/roles.h"
#include "monitoring/exposition.h"
#include "server/archive/archive.h"
#include "server/node/state_quarantine.h"
#include "server/redis/edge_copy.h"

namespace cc::node {
namespace {

// Unix time. The current time minus the uptime would differ slightly at each call, and a changing start time looks
// like a restart.
double boot_time() {
  const std::string stat = read_file("/proc/stat").value_or("");
  const std::size_t offset = stat.find("\nbtime ");
  return offset == std::string::npos ? 0 : std::strtod(stat.c_str() + offset + 7, nullptr);
}

// Linux reports the number since 6.2. On older kernels the descriptors are counted, which takes a microsecond or
// more.
double count_open_files() {
  struct stat directory{};
  if (::stat("/proc/self/fd", &directory) == 0 && directory.st_size > 0) return static_cast<double>(directory.st_size);
  std::error_code error;
  double count = 0;
  for (std::filesystem::directory_iterator it("/proc/self/fd", error), end; !error && it != end; it.increment(error))
    ++count;
  return count;
}

// Metrics from /proc/self, with the names that Prometheus' client libraries use.
void add_process(monitoring::ExpositionBuilder& page) {
  const double page_size = static_cast<double>(::sysconf(_SC_PAGESIZE));
  const double ticks = static_cast<double>(::sysconf(_SC_CLK_TCK));
  if (const auto statm = read_file("/proc/self/statm")) {
    std::istringstream in(*statm);
    double size = 0, resident = 0;
    in >> size >> resident;
    page.add("process_virtual_memory_bytes", size * page_size);
    page.add("process_resident_memory_bytes", resident * page_size);
  }
  if (const auto stat = read_file("/proc/self/stat")) {
    // The fields after the program's name, which may contain spaces. The first of them is number 3.
    std::istringstream in(stat->substr(stat->rfind(')') + 1));
    std::array<std::string, 24> field;
    for (std::size_t i = 3; i < field.size() && in >> field.at(i); ++i)
      continue;
    const auto number = [&](std::size_t i) { return std::strtod(field.at(i).c_str(), nullptr); };
    page.add("process_cpu_seconds_total", (number(14) + number(15)) / ticks);
    page.add("process_threads", number(20));
    page.add("process_start_time_seconds", boot_time() + number(22) / ticks);
  }
  page.add("process_open_fds", count_open_files());
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  page.add("process_max_fds", limit.rlim_cur);
}

void add_log(monitoring::ExpositionBuilder& page, const consensus::Status& status) {
  using consensus::Role;
  // A hung log thread cannot notice that another node has become the leader.
  const bool was_replaced = status.role == Role::leader && status.stalled && status.left_behind;
  const Role current_role = was_replaced ? Role::unavailable : status.role;
  for (const Role role : {Role::unavailable, Role::follower, Role::candidate, Role::leader}) {
    page.add("config_center_raft_role", role == current_role ? 1 : 0, {{"role", std::string(to_string(role))}});
  }
  page.add("config_center_raft_has_leader", status.leader_id.empty() ? 0 : 1);
  page.add("config_center_raft_term", status.term);
  page.add("config_center_raft_commit_index", status.commit_index);
  page.add("config_center_raft_applied_index", status.applied_index);
  page.add("config_center_raft_last_index", status.last_index);
  page.add("config_center_raft_snapshot_index", status.snapshot_index);
  page.add("config_center_raft_elections_total", status.election_count);
  page.add("config_center_raft_snapshots_total", status.snapshots_taken);
  page.add("config_center_proposals_total", status.proposal_count);
  page.add("config_center_proposals_failed_total", status.failed_proposal_count);
  page.add("config_center_proposals_pending", status.pending_proposal_count);
  page.add("config_center_log_trouble", !status.error.empty());
  using Kind = consensus::PendingWork::Kind;
  for (const Kind kind : {Kind::write, Kind::apply, Kind::commit}) {
    const bool is_oldest = status.oldest_pending_work && status.oldest_pending_work->kind == kind;
    page.add("config_center_oldest_work_seconds",
             is_oldest ? std::chrono::duration<double>(status.oldest_pending_work->age).count() : 0.0,
             {{"kind", std::string(to_string(kind))}});
  }
  page.add("config_center_stalled", status.stalled);
  page.add("config_center_slow", status.slow);
  page.add("config_center_left_behind", status.left_behind);
  page.add("config_center_state_differing_nodes", status.diverged_members.size());
  page.add("config_center_log_bytes", status.log_bytes);
  page.add("config_center_raft_snapshot_bytes", status.snapshot_bytes);
}

void add_cluster(monitoring::ExpositionBuilder& page, const consensus::Status& status, bool stale) {
  using consensus::MemberType;
  page.add("config_center_stale", stale ? 1 : 0);
  const auto clock = std::ranges::find(status.clock_skews, status.node_id, &consensus::ClockSkew::node);
  page.add("config_center_clock_ahead_seconds",
           clock == status.clock_skews.end() ? 0.0 : std::chrono::duration<double>(clock->offset).count());
  page.add("config_center_raft_leader_id", status.leader_id.to_number_or_zero());
  if (!status.leader_id.empty()) page.add("config_center_raft_leader", 1, {{"leader", status.leader_id.text()}});
  for (const MemberType membership : {MemberType::voter, MemberType::observer, MemberType::joining}) {
    const auto count = std::ranges::count(status.members, membership, &consensus::Status::MemberStatus::type);
    page.add("config_center_raft_members", count, {{"membership", std::string(to_string(membership))}});
  }
  if (!service::has_member_progress(status)) return;
  const auto voters = std::ranges::count_if(status.members, [&](const auto& server) {
    return server.type == MemberType::voter && (server.reachable || server.id == status.node_id);
  });
  page.add("config_center_raft_voters_reachable", voters);
  for (const auto& server : status.members) {
    if (server.id == status.node_id) continue;
    const std::string peer = server.id.text();
    page.add("config_center_raft_peer_reachable", server.reachable ? 1 : 0, {{"peer", peer}});
    page.add("config_center_raft_peer_lag", status.last_index - std::min(status.last_index, server.match_index),
             {{"peer", peer}});
  }
}

void add_requests(monitoring::ExpositionBuilder& page, const std::vector<std::unique_ptr<IoThread>>& threads) {
  std::map<monitoring::RequestStats::RouteMethodStatus, std::uint64_t> counts;
  std::map<std::string, monitoring::Histogram::Snapshot> latencies;
  monitoring::Histogram::Snapshot histogram_sample;
  for (const auto& thread : threads) {
    thread->request_stats().merge_into(counts, latencies);
    histogram_sample += thread->watch_latency().snapshot();
  }
  for (const auto& [key, count] : counts) {
    const auto& [route, method, status] = key;
    page.add("config_center_http_requests_total", count,
             {{"route", route}, {"method", method}, {"status", std::to_string(status)}});
  }
  for (const auto& [route, sample] : latencies)
    page.add("config_center_http_request_duration_seconds", sample, {{"route", route}});
  page.add("config_center_watch_delay_seconds", histogram_sample);
}

void add_response_cache(monitoring::ExpositionBuilder& page, const service::ResponseCache::Stats& cache) {
  page.add("config_center_answer_cache_hits_total", cache.hits);
  page.add("config_center_answer_cache_misses_total", cache.misses);
  page.add("config_center_answer_cache_evictions_total", cache.evictions);
  page.add("config_center_answer_cache_bytes", cache.used_bytes);
  page.add("config_center_answer_cache_max_bytes", cache.max_bytes);
}

void add_counters(monitoring::ExpositionBuilder& page, const NodeStats& counters) {
  page.add("config_center_commit_duration_seconds", counters.commit_latency.snapshot());
  page.add("config_center_apply_duration_seconds", counters.apply_latency.snapshot());
  page.add("config_center_log_write_duration_seconds", counters.write_latency.snapshot());
  page.add("config_center_applied_commands_total", counters.applied_command_count.load());
  page.add("config_center_failed_commands_total", counters.failed_command_count.load());
}

// Adds the changes that have ended since the last call. The query runs without the lock, which the log thread needs.
state::ChangeCounts update_change_counts(const MetricsSources& sources) {
  NodeStats& stats = sources.node_stats;
  const Revision after = [&] {
    const MutexLock lock(stats.mutex);
    return stats.changes.revision;
  }();
  const auto latest = sources.queries.count_changes(after, stats.started_at);
  const MutexLock lock(stats.mutex);
  if (latest && stats.changes.revision == after) {
    stats.changes.active = latest->active;
    stats.changes.revision = latest->revision;
    for (const auto& [labels, count] : latest->ended)
      stats.changes.ended[labels] += count;
  }
  return stats.changes;
}

void add_instances(monitoring::ExpositionBuilder& page, NodeStats& stats) {
  const MutexLock lock(stats.mutex);
  const InstanceStateCounts counts = stats.program_states;
  for (const auto& [name, count] : {std::pair("applied", counts.applied),
                                    {"delivered", counts.delivered},
                                    {"running", counts.running},
                                    {"refused", counts.refused},
                                    {"lost", counts.lost},
                                    {"unknown", counts.unknown}})
    page.add("config_center_instances", count, {{"state", name}});
}

// Each environment is exported from the start: Prometheus shows no increase for a series that begins with a value
// above 0.
void add_environments(monitoring::ExpositionBuilder& page, const MetricsSources& sources) {
  std::map<std::string, std::uint64_t> reads, publishes, deletes;
  for (const auto& thread : sources.io_threads)
    thread->config_read_counts().merge_into(reads);
  {
    const MutexLock lock(sources.node_stats.mutex);
    publishes = sources.node_stats.publishes_by_environment;
    deletes = sources.node_stats.deletes_by_environment;
  }
  state::ChangeCounts changes = update_change_counts(sources);
  for (const Environment& environment : sources.queries.list_environments().value_or(std::vector<Environment>())) {
    for (const char* const outcome : {"published", "stopped", "rolled_back", "closed"}) {
      page.add("config_center_changes_total", changes.ended[{environment.name, outcome}],
               {{"environment", environment.name}, {"outcome", outcome}});
    }
    for (const char* const name : {"open", "rolling_out", "paused", "baking", "failing"}) {
      page.add("config_center_changes", changes.active[{environment.name, name}],
               {{"environment", environment.name}, {"state", name}});
    }
    page.add("config_center_reads_total", reads[environment.name], {{"environment", environment.name}});
    page.add("config_center_publishes_total", publishes[environment.name], {{"environment", environment.name}});
    page.add("config_center_deletes_total", deletes[environment.name], {{"environment", environment.name}});
  }
}

// `name`: the name of the projection.
void add_projection(monitoring::ExpositionBuilder& page, std::string_view name, const ProjectionStatus& status) {
  const auto add = [&](std::string_view suffix, auto value) {
    page.add(fmt::format("config_center_{}_{}", name, suffix), value);
  };
  add("up", status.error.empty());
  add("revision", status.revision);
  add("lag_revisions", status.lag_revisions);
  add("lag_seconds", std::chrono::duration<double>(status.lag).count());
  add("batches_total", status.batch_count);
  add("errors_total", status.error_count);
  add("connects_total", status.connect_count);
  add("went_back_total", status.rewind_count);
}

void add_archive(monitoring::ExpositionBuilder& page, const ProjectionStatus& status) {
  add_projection(page, "archive", status);
  page.add("config_center_archive_writing", status.is_writer);
  page.add("config_center_archive_connections", status.connections.open);
  page.add("config_center_archive_connections_in_use", status.connections.in_use);
}

// Unix time; 0 for never.
double to_unix_seconds(const std::optional<Timestamp>& time) {
  return time ? std::chrono::duration<double>(time->time_since_epoch()).count() : 0.0;
}

void add_maintenance(monitoring::ExpositionBuilder& page, const MaintenanceScheduler::Status& status) {
  page.add("config_center_maintenance_last_success_timestamp_seconds", to_unix_seconds(status.last_success_at));
  page.add("config_center_maintenance_success_total", status.success_count);
  page.add("config_center_maintenance_failures_total", status.failure_count);
}

void add_backups(monitoring::ExpositionBuilder& page, const BackupScheduler::Status& status) {
  const auto add = [&](std::string_view suffix, auto value) {
    page.add(fmt::format("config_center_backup_{}", suffix), value);
  };
  // No sample for what has not happened: 0 would be a backup of 1970.
  if (status.last_success_at) add("last_success_timestamp_seconds", to_unix_seconds(status.last_success_at));
  if (status.last_attempt_at) add("last_attempt_timestamp_seconds", to_unix_seconds(status.last_attempt_at));
  if (status.last_verified_at) add("last_verified_timestamp_seconds", to_unix_seconds(status.last_verified_at));
  if (status.last_restore_test_failure_at)
    add("last_restore_failure_timestamp_seconds", to_unix_seconds(status.last_restore_test_failure_at));
  if (status.last_size_bytes != 0) add("last_bytes", status.last_size_bytes);
  if (status.success_count != 0)
    add("last_duration_seconds", std::chrono::duration<double>(status.last_duration).count());
  add("success_total", status.success_count);
  add("failures_total", status.failure_count);
}

void add_notifications(monitoring::ExpositionBuilder& page, const notifications::Dispatcher::Stats& status) {
  page.add("config_center_notifications_delivered_total", status.delivered_count);
  page.add("config_center_notifications_refused_total", status.failed_attempt_count);
  page.add("config_center_notifications_given_up_total", status.abandoned_count);
  page.add("config_center_notifications_failing_receivers", status.failing_receiver_count);
}

void add_disk(monitoring::ExpositionBuilder& page, const Path& directory) {
  page.add("config_center_state_bytes", state_size_bytes(directory));
  page.add("config_center_state_replaced_timestamp_seconds", to_unix_seconds(last_quarantine_time(directory)));
  if (const auto free = free_disk_bytes(directory)) page.add("config_center_disk_free_bytes", *free);
}

void add_security(monitoring::ExpositionBuilder& page, const MetricsSources& sources) {
  auto counts = sources.audit.stats();
  // Exported from the start: Prometheus shows no increase for a series that begins with its first failure.
  for (const std::string_view outcome : {std::string_view("done"), to_string(Code::unauthenticated)})
    counts.logins_by_outcome.try_emplace(std::string(outcome));
  for (const auto& [outcome, count] : counts.logins_by_outcome)
    page.add("config_center_logins_total", count, {{"outcome", outcome}});
  page.add("config_center_permission_denials_total", counts.denial_count);
  const Timestamp now = sources.clock.wall_time();
  const auto expiring = std::ranges::count_if(
      sources.queries.list_access_key_times(now).value_or(std::vector<state::AccessKeyTimes>()),
      [&](const state::AccessKeyTimes& key) { return is_expiring_soon(key.created_at, key.expires_at, now); });
  page.add("config_center_access_keys_expiring", expiring);
  page.add("config_center_ldap_check_failing", sources.node_stats.is_ldap_sync_failing ? 1 : 0);
  const service::AuditWriter::Status audit = sources.audit.status();
  page.add("config_center_audit_backlog_records", audit.backlog_records);
  page.add("config_center_audit_blocked", audit.is_disk_failing ? 1 : 0, {{"at", "disk"}});
  page.add("config_center_audit_blocked", audit.is_log_lagging ? 1 : 0, {{"at", "cluster"}});
  if (sources.audit_file_writer != nullptr)
    page.add("config_center_audit_blocked", sources.audit_file_writer->is_failing() ? 1 : 0, {{"at", "audit_file"}});
  const auto add_certificate = [&](std::string_view use, std::optional<Timestamp> expires) {
    if (!expires) return;
    page.add("config_center_tls_certificate_expiry_timestamp_seconds", to_unix_seconds(expires),
             {{"use", std::string(use)}});
  };
  if (sources.tls != nullptr) add_certificate("clients", sources.tls->expires_at());
  add_certificate("nodes", sources.log.certificate_expiry());
}

// Blocks: reads file sizes.
std::string render_metrics(const MetricsSources& sources, std::size_t watchers, const IoThread::Stats& stats) {
  monitoring::ExpositionBuilder page;
  page.add("config_center_info", 1, {{"version", CC_VERSION}, {"node_id", sources.settings.raft.node_id.text()}});
  if (sources.log.status().role == consensus::Role::leader) add_instances(page, sources.node_stats);
  page.add("config_center_watchers", watchers);
  page.add("config_center_configs", stats.config_count);
  page.add("config_center_unloadable_configs", stats.unloadable_count);
  page.add("config_center_config_bytes", stats.content_bytes);
  page.add("config_center_index_lag", sources.node_stats.search_index_lag.load());
  page.add("config_center_revision", stats.revision);
  page.add("config_center_http_connections", sources.resource_usage.connection_count.load());
  page.add("config_center_http_connections_max", sources.resource_usage.max_connections);
  page.add("config_center_http_body_bytes", sources.resource_usage.request_memory.used_bytes.load());
  page.add("config_center_http_answer_bytes", sources.resource_usage.response_memory.used_bytes.load());
  page.add("config_center_http_answer_max_bytes", sources.resource_usage.response_memory.max_bytes);
  add_response_cache(page, sources.response_cache.stats());
  add_requests(page, sources.io_threads);
  add_counters(page, sources.node_stats);
  add_environments(page, sources);
  if (sources.archive != nullptr) add_archive(page, sources.archive->status(stats.revision));
  const consensus::Status status = sources.log.status();
  add_log(page, status);
  add_cluster(page, status, sources.log.is_local_read_stale());
  add_disk(page, sources.settings.data_dir);
  page.add("config_center_disk_free_min_bytes", sources.settings.server.min_free_disk);
  add_security(page, sources);
  if (sources.edge_copy != nullptr) add_projection(page, "edge", sources.edge_copy->status());
  if (sources.backup_scheduler != nullptr) add_backups(page, sources.backup_scheduler->status());
  if (sources.maintenance_scheduler != nullptr) add_maintenance(page, sources.maintenance_scheduler->status());
  if (sources.notification_dispatcher != nullptr) add_notifications(page, sources.notification_dispatcher->stats());
  add_process(page);
  return page.render();
}

Task<http::Response> scrape(MetricsSources sources) {
  std::size_t watchers = 0;
  IoThread::Stats last;
  for (const auto& thread : sources.io_threads) {
    last = co_await offload(thread->io_context(), [&] { return thread->stats(); });
    watchers += last.watcher_count;
  }
  std::string page = co_await offload(sources.workers, [&] { return render_metrics(sources, watchers, last); });
  http::Response response(200);
  response.add_header("Content-Type", "text/plain; version=0.0.4; charset=utf-8").set_body(std::move(page));
  co_return response;
}

}  // namespace

std::uint64_t state_size_bytes(const Path& data_dir) {
  std::uint64_t bytes = 0;
  for (const char* name : {"state.db", "state.db-wal"}) {
    std::error_code error;
    const auto size = std::filesystem::file_size(data_dir / name, error);
    if (!error) bytes += size;
  }
  return bytes;
}

std::string collect_metrics(const MetricsSources& sources) {
  std::size_t watchers = 0;
  IoThread::Stats last;
  for (const auto& thread : sources.io_threads) {
    last = asio::post(thread->io_context(), asio::use_future([&] { return thread->stats(); })).get();
    watchers += last.watcher_count;
  }
  return render_metrics(sources, watchers, last);
}

void add_metrics_route(http::Router& router, const MetricsSources& sources) {
  router.add(http::Method::get, sources.settings.monitoring.metrics_path,
             [sources](http::Request&) { return scrape(sources); });
}

}  // namespace cc::node
