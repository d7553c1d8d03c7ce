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
#include "model/gray_content_info.h"
#include "model/projection_status.h"
#include "model/sealed.h"
#include "model/types.h"
#include "store/state/feed/projection_feed.h"
#include "store/state/queries/queries.h"

namespace cc::archive {

struct Options {
  std::string hosts;  // comma-separated, each with or without a port
  std::uint16_t port = 5432;
  std::string username, password, database, sslmode = "prefer", root_certificate;
  std::size_t pool_size = 8;  // connections of this node to all servers
  std::chrono::milliseconds max_lifetime{std::chrono::minutes(30)};
};

// invalid_argument for an invalid list of hosts.
Result<> check_hosts(std::string_view hosts);

// The source of an answer. Its newest part always comes from the node itself.
enum class Source { node, replica, primary };
std::string_view to_string(Source source);

template <class T>
struct Answer {
  T value;
  Source source = Source::node;
};

// Wraps an answer that comes from the node alone.
template <class T>
Result<Answer<T>> from_here(Result<T> answer) {
  TRY(T value, std::move(answer));
  return Answer<T>{.value = std::move(value), .source = Source::node};
}

class Archive {
 public:
  // `state_file`: the node's state; `committed` is notified after each commit to it.
  static Result<std::unique_ptr<Archive>> open(const Options& options, const Path& state_file, EventNotifier& committed,
                                               const Clock& clock);
  ~Archive();

  // Called on the leader, on its own thread: writes the archive until `stop` is requested.
  void write(const std::stop_token& stop);

  // The last known position up to which the archive is complete. Nothing while the primary is unreachable, or has no
  // archive of this cluster.
  std::optional<state::FeedPosition> position() const;

  // The status from the view of this node, whose revision is `here`. While the primary is unreachable, revision and
  // lag are measured from its last known position.
  ProjectionStatus status(Revision here) const;

  // Like state::Queries, including the complete history. `here` provides what is not archived yet. It provides
  // everything if no reachable server has all history that this node may have deleted.
  Result<Answer<Page<ReleaseInfo>>> history(const state::Queries& here, const ConfigKey& key, const PageRequest& page,
                                            const Deadline& until);
  Result<Answer<ReleasePtr>> release(const state::Queries& here, const ConfigKey& key, Version version,
                                     const Deadline& until);
  Result<Answer<Page<AuditRecord>>> audit(const state::Queries& here, const AuditFilter& filter,
                                          const PageRequest& page, const Deadline& until);
  Result<ReleasePtr> gray_content(const state::Queries& here, const ConfigKey& key, Revision revision,
                                  const Deadline& until);
  // From the archive: only those that are based on the releases `first` to `last`, and at most the newest 1000.
  Result<std::vector<GrayContentInfo>> gray_contents(const state::Queries& here, const ConfigKey& key, Version first,
                                                     Version last, const Deadline& until);

  // The result of comparing a part of this node's history with the archive.
  struct Verified {
    state::FeedPosition until;               // end of this part; the next one continues there
    state::FeedPosition archive;             // the position of the archive
    std::uint64_t releases = 0, audits = 0;  // numbers of compared items
    std::vector<std::string> differences;
    bool all = false;  // nothing is left to compare
  };
  Result<Verified> verify(const state::FeedPosition& after, const Deadline& until);

  // Calls `each` for the releases and gray contents of the primary that are encrypted, or may have encrypted values.
  // Bytes that it changes are stored. Its first error ends that. With `complete`, it is unavailable unless the archive
  // has all that this node has: then no older bytes are written afterwards.
  Result<> encrypted_items(const std::function<Result<>(EncryptedItem&)>& each, bool complete, const Deadline& until);

  // Requests the leader to write everything again that the nodes still have. Data that only the archive has is kept.
  // Returns immediately.
  Result<> rebuild(const Deadline& until);

 private:
  struct Impl;
  explicit Archive(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::archive
