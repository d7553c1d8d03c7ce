#include "server/node/audit_file_writer.h"

#include <system_error>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <limits>
#include <string_view>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/system/errors.h"
#include "base/system/thread_name.h"
#include "base/text/text.h"
#include "contract/identity/audit.h"
#include "server/node/logger.h"
#include "server/service/audit/audit_queries.h"

namespace cc::node {
namespace {

// Under load, many records share one write and its syncs.
constexpr std::chrono::milliseconds kAuditFileBatchDelay{100};
constexpr std::chrono::seconds kAuditFileRetryDelay{1};

Result<> append_audit_lines(const std::string& file, std::string_view lines) {
  // The file is opened each time, so it can be rotated without a signal.
  if (file != "-") return append_to_file(file, lines, 0640);
  if (std::fwrite(lines.data(), 1, lines.size(), stdout) == lines.size() && std::fflush(stdout) == 0) return {};
  return fail(errors::FileWriteFailed{.path = file, .cause = std::system_category().message(errno)});
}

}  // namespace

AuditFileWriter::AuditFileWriter(const Settings& settings, EventNotifier& commit_notifier)
    : file_(settings.log.audit_file),
      position_file_(settings.data_dir / "audit_file_position"),
      feed_(settings.state_file()),
      commit_notifier_(commit_notifier),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

void AuditFileWriter::run(const std::stop_token& stop) {
  set_thread_name("cc-audit-file");
  const std::string position = read_file(position_file_).value_or("");
  if (const auto fields = split(trim(position), ' '); fields.size() == 2) {
    cluster_id_ = fields[0];
    last_written_id_ = parse_uint(fields[1], "id").value_or(0);
  }
  for (bool is_last = false; !is_last;) {
    is_last = stop.stop_requested();
    const std::uint64_t seen_count = commit_notifier_.notification_count();
    const Result<bool> has_more = write_next_batch();
    const bool failed_before = failing_.exchange(!has_more);
    if (!has_more) {
      if (!failed_before) kLog.error("cannot write log.audit_file; retrying", {{"reason", has_more.error()}});
      interruptible_sleep(kAuditFileRetryDelay, stop);
    } else if (!*has_more) {
      interruptible_sleep(kAuditFileBatchDelay, stop);
      commit_notifier_.wait_for_notification(seen_count, std::chrono::minutes(1), stop);
    }
  }
}

// Returns whether there are more records.
Result<bool> AuditFileWriter::write_next_batch() {
  constexpr std::uint64_t kAfterAllReleases = std::numeric_limits<std::int64_t>::max();
  TRY(state::FeedBatch batch,
      feed_.read_batch({.release_id = kAfterAllReleases, .audit_id = last_written_id_}, {}, {}));
  if (batch.cluster_id.empty()) return false;
  if (batch.cluster_id != cluster_id_) {
    cluster_id_ = batch.cluster_id;
    last_written_id_ = 0;
    return true;
  }
  if (batch.audit_records.empty()) return false;
  std::string lines;
  for (AuditRecord& record : batch.audit_records) {
    service::remove_checksums(record);  // the config may become secret, and a line cannot be taken back
    lines += boost::json::serialize(contract::to_json(record)) + "\n";
  }
  TRYV(append_audit_lines(file_, lines));
  last_written_id_ = batch.end_position.audit_id;
  TRYV(write_file(position_file_, fmt::format("{} {}\n", cluster_id_, last_written_id_), 0600));
  return !batch.is_caught_up();
}

}  // namespace cc::node
