// The metrics page of a running node. Collects the values of the I/O threads and of all other components.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "net/http/router.h"
#include "server/node/audit_file_writer.h"
#include "server/node/backup/backup_scheduler.h"
#include "server/node/io_thread.h"
#include "server/node/maintenance.h"
#include "server/node/monitoring/node_stats.h"
#include "server/notifications/dispatcher.h"
#include "server/service/audit/audit_writer.h"

namespace cc::node {

// The page is needed most when the log thread hangs. So `queries` must not wait for that thread, and `workers` must
// not be shared with requests that do.
struct MetricsSources {
  const Settings& settings;
  const Clock& clock;
  consensus::Log& log;
  const state::Queries& queries;
  NodeStats& node_stats;
  const service::AuditWriter& audit;
  http::TlsContext* tls;            // null without TLS
  const archive::Archive* archive;  // null without an archive
  asio::thread_pool& workers;
  const http::ResourceUsage& resource_usage;
  const service::ResponseCache& response_cache;
  const std::vector<std::unique_ptr<IoThread>>& io_threads;
  const redis::EdgeCopy* edge_copy = nullptr;                   // null without Redis
  const BackupScheduler* backup_scheduler = nullptr;            // null if scheduled backups are disabled
  const MaintenanceScheduler* maintenance_scheduler = nullptr;  // null if scheduled maintenance is disabled
  const notifications::Dispatcher* notification_dispatcher = nullptr;
  const AuditFileWriter* audit_file_writer = nullptr;  // null without log.audit_file
};

std::uint64_t state_size_bytes(const Path& data_dir);  // with its write-ahead log

// Renders the page. Blocks until every I/O thread has responded, so they must be running, and none of them may call it.
std::string collect_metrics(const MetricsSources& sources);

// Adds GET <metrics_path>. Its handlers stay on the I/O thread that serves them, and request the values of the others
// and of a worker.
void add_metrics_route(http::Router& router, const MetricsSources& sources);

}  // namespace cc::node
