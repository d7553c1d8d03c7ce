// The archive in PostgreSQL: all releases and audit records that ever existed. A projection of the log: the leader
// writes it asynchronously, and no publish, read or watch waits for it. Queries about the past combine the archive
// with the node's own state.
//
// Thread-safe. Functions that query the database block: call them on a worker.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "base/async/deadline.h"
#include "base/async/event_notifier.h"
#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "model/encrypted_content.h"
#include "model/gray_content_info.h"
#include "model/projection_status.h"
#include "model/types.h"
#include "store/state/feed/change_feed.h"
#include "store/state/queries/queries.h"

namespace cc::archive {

struct ArchiveOptions {
  std::string hosts;  // comma-separated, each with or without a port
  std::uint16_t port = 5432;
  std::string username, password, database, ssl_mode = "prefer", ca_file;
  std::size_t pool_size = 8;  // connections of this node to all servers
  std::chrono::milliseconds max_connection_lifetime{std::chrono::minutes(30)};
};

// invalid_argument for an invalid list of hosts.
Result<> validate_hosts(std::string_view hosts);

// The source of an answer. Its latest part always comes from the node itself.
enum class ResultSource { local_node, replica, primary };
std::string_view to_string(ResultSource source);

template <class T>
struct QueryResult {
  T value;
  ResultSource source = ResultSource::local_node;
};

// Wraps an answer that comes from the node alone.
template <class T>
Result<QueryResult<T>> make_local_result(Result<T> result) {
  TRY(T value, std::move(result));
  return QueryResult<T>{.value = std::move(value), .source = ResultSource::local_node};
}

class Archive {
 public:
  // `state_file`: the node's state; `commit_notifier` is notified after each commit to it.
  static Result<std::unique_ptr<Archive>> open(const ArchiveOptions& options, const Path& state_file,
                                               EventNotifier& commit_notifier, const Clock& clock);
  ~Archive();

  // Called on the leader, on its own thread: writes the archive until `stop` is requested.
  void run_writer(const std::stop_token& stop);

  // The last known position up to which the archive is complete. Nothing while the primary is unreachable, or has no
  // archive of this cluster.
  std::optional<state::FeedPosition> position() const;

  // The status from the view of this node, whose revision is `local_revision`. While the primary is unreachable,
  // revision and lag are measured from its last known position.
  ProjectionStatus status(Revision local_revision) const;

  // Like state::Queries, including the complete history. `local_queries` provides what is not archived yet. It provides
  // everything if no reachable server has all history that this node may have deleted.
  Result<QueryResult<Page<ReleaseInfo>>> list_releases(const state::Queries& local_queries,
                                                       const ConfigAddress& address, const PageRequest& page,
                                                       const Deadline& deadline);
  Result<QueryResult<ReleasePtr>> get_release(const state::Queries& local_queries, const ConfigAddress& address,
                                              ReleaseNumber release_number, const Deadline& deadline);
  Result<QueryResult<Page<AuditRecord>>> list_audit_records(const state::Queries& local_queries,
                                                            const AuditFilter& filter, const PageRequest& page,
                                                            const Deadline& deadline);
  Result<ReleasePtr> get_gray_content(const state::Queries& local_queries, const ConfigAddress& address,
                                      Revision revision, const Deadline& deadline);
  // From the archive: only those that are based on the releases `first_release_number` to `last_release_number`, and at
  // most the latest 1000.
  Result<std::vector<GrayContentInfo>> list_gray_contents(const state::Queries& local_queries,
                                                          const ConfigAddress& address,
                                                          ReleaseNumber first_release_number,
                                                          ReleaseNumber last_release_number, const Deadline& deadline);

  // The result of comparing a part of this node's history with the archive.
  struct VerifyResult {
    state::FeedPosition end_position;                         // end of this part; the next one continues there
    state::FeedPosition archive_position;                     // the position of the archive
    std::uint64_t release_count = 0, audit_record_count = 0;  // numbers of compared items
    std::vector<std::string> mismatches;
    bool done = false;  // nothing is left to compare
  };
  Result<VerifyResult> verify_batch(const state::FeedPosition& after, const Deadline& deadline);

  // Calls `visitor` for the releases and gray contents of the primary that are encrypted, or may have encrypted values.
  // Bytes that it changes are stored. Its first error ends that. With `require_complete`, it is unavailable unless the
  // archive has all that this node has: then no older bytes are written afterwards.
  Result<> for_each_encrypted_item(const std::function<Result<>(EncryptedItem&)>& visitor, bool require_complete,
                                   const Deadline& deadline);

  // Requests the leader to write everything again that the nodes still have. Data that only the archive has is kept.
  // Returns immediately.
  Result<> request_rebuild(const Deadline& deadline);

 private:
  struct Impl;
  explicit Archive(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::archive
