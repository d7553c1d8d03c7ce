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
#include "model/changes/change.h"
#include "model/encrypted_content.h"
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

// Fails with invalid_argument if `hosts` is not a valid ArchiveOptions::hosts. An empty list is valid.
Result<> validate_hosts(std::string_view hosts);

// Where a result came from. Its most recent part always comes from the local node.
enum class ResultSource { local_node, replica, primary };
std::string_view to_string(ResultSource source);

template <class T>
struct QueryResult {
  T value;
  ResultSource source = ResultSource::local_node;
};

// Wraps a result that did not involve the archive.
template <class T>
Result<QueryResult<T>> make_local_result(Result<T> result) {
  TRY(T value, std::move(result));
  return QueryResult<T>{.value = std::move(value), .source = ResultSource::local_node};
}

class Archive {
 public:
  // Starts monitoring the servers without waiting for a connection. `commit_notifier` must be notified after each
  // commit to `state_file`. It and `clock` must outlive the archive.
  static Result<std::unique_ptr<Archive>> open(const ArchiveOptions& options, const Path& state_file,
                                               EventNotifier& commit_notifier, const Clock& clock);
  ~Archive();

  // Writes the archive until `stop` is requested. Call it on the leader, on a dedicated thread.
  void run_writer(const std::stop_token& stop);

  // Returns the last known position up to which the archive is complete, or nullopt while the primary is unreachable or
  // has no archive of this cluster.
  std::optional<state::FeedPosition> position() const;

  // Returns the status as seen by this node, which is at `local_revision`. While the primary is unreachable, revision
  // and lag are based on its last known position.
  ProjectionStatus status(Revision local_revision) const;

  // These extend their counterparts in state::Queries to the complete history. `local_queries` supplies what is not
  // archived yet. They fall back to local data alone if no reachable server has all the history that this node may have
  // deleted.
  Result<QueryResult<Page<ReleaseInfo>>> list_releases(const state::Queries& local_queries,
                                                       const ConfigAddress& address, const PageRequest& page,
                                                       const Deadline& deadline);
  Result<QueryResult<ReleasePtr>> get_release(const state::Queries& local_queries, const ConfigAddress& address,
                                              ReleaseNumber release_number, const Deadline& deadline);
  Result<QueryResult<Page<AuditRecord>>> list_audit_records(const state::Queries& local_queries,
                                                            const AuditFilter& filter, const PageRequest& page,
                                                            const Deadline& deadline);
  Result<ReleasePtr> get_edit_content(const state::Queries& local_queries, const ConfigAddress& address,
                                      ChangeNumber change, const Deadline& deadline);
  // Adds to the local changes the latest 1000 stopped ones that only the archive has, and whose edit is based on a
  // release in the given range.
  Result<std::vector<Change>> list_started_changes(const state::Queries& local_queries, const ConfigAddress& address,
                                                   ReleaseNumber first_release_number,
                                                   ReleaseNumber last_release_number, const Deadline& deadline);

  // The result of comparing one batch of this node's history with the archive.
  struct VerifyResult {
    state::FeedPosition batch_end_position;  // pass it as `after` for the next batch
    state::FeedPosition archive_position;
    std::uint64_t release_count = 0, audit_record_count = 0;  // numbers of compared items
    std::vector<std::string> mismatches;
    bool done = false;  // nothing is left to compare
  };
  // Compares the next batch of local history with the primary, skipping what is not archived yet. Fails during a
  // rebuild.
  Result<VerifyResult> verify_batch(const state::FeedPosition& after, const Deadline& deadline);

  // Calls `visitor` for each release and stopped edit on the primary that is encrypted or may have encrypted values,
  // and writes back the bytes that it changes. Stops at the first error. With `require_caught_up`, fails with
  // unavailable unless the archive catches up with this node within seconds, which ensures that no old ciphertext is
  // written later.
  Result<> for_each_encrypted_item(const std::function<Result<>(EncryptedItem&)>& visitor, bool require_caught_up,
                                   const Deadline& deadline);

  // Waits for the archive to catch up in the same way. Then calls `replace` for each release of the config, latest
  // first, and for each of its stopped edits, and stores what that returns. Ciphertext marks the row as secret.
  using ContentReplacer = std::function<std::optional<std::string>(const Release& stored)>;
  Result<> replace_contents(const ConfigAddress& address, const ContentReplacer& replace, const Deadline& deadline);

  // Resets the archive's position, so that the leader rewrites everything the nodes still have. Older data that only
  // the archive has is kept, but rows beyond this node's position are deleted. Does not wait for the rebuild.
  Result<> request_rebuild(const Deadline& deadline);

 private:
  struct Impl;
  // Returns the index of the primary.
  Result<std::size_t> await_primary(bool require_caught_up, const Deadline& deadline);
  explicit Archive(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::archive
