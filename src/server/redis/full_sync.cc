#include "server/redis/full_sync.h"

#include <algorithm>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/redis/errors.h"
#include "server/redis/logger.h"
#include "server/redis/release_commands.h"

namespace cc::redis {
namespace {

// A writer that makes no progress in this time has failed.
constexpr std::string_view kLockTtlMs = "30000";
constexpr std::size_t kMaxBatchReleases = 500;
constexpr std::uint64_t kMaxBatchBytes = 1 << 20;
constexpr auto kFullSyncTimeout = std::chrono::minutes(10);

using AddressHashSet = std::unordered_set<Hash128, Hash128::Hasher>;

// A pattern for SCAN: keys that begin with `prefix`.
std::string make_scan_pattern(std::string_view prefix) {
  std::string pattern;
  for (const char c : prefix) {
    if (std::string_view("*?[]\\^-").contains(c)) pattern.push_back('\\');
    pattern.push_back(c);
  }
  return pattern + "*";
}

class FullSync {
 public:
  FullSync(Connection& redis, const KeyBuilder& key_builder, std::uint64_t raft_term)
      : redis_(redis),
        keys_(key_builder),
        term_(raft_term),
        lock_token_(fmt::format("{} {}", raft_term, random_id())) {}

  Result<> acquire_lock(const OptionalEdgeCopyPosition& expected) {
    redis_.queue_command({"WATCH", keys_.position_key(), keys_.sync_lock_key()});
    queue_read_position(redis_, keys_);
    redis_.queue_command({"GET", keys_.sync_lock_key()});
    TRY(const auto replies, redis_.execute_pipeline());
    TRY(const auto position, decode_position(replies[1], keys_));
    const std::string& other = replies[2].text;
    const auto raft_term = parse_uint(std::string_view(other).substr(0, other.find(' ')), "the term");
    if (position != expected) return concurrent_write_error();
    if (raft_term && *raft_term > term_) return fail(errors::EdgeCopyNewerLeader{});
    redis_.begin_transaction();
    redis_.queue_command({"DEL", keys_.position_key()});
    redis_.queue_command({"SET", keys_.sync_lock_key(), lock_token_, "PX", kLockTtlMs});
    return commit();
  }

  Result<> add(const Release& release) {
    published_.insert(hash128(release.address_text));
    if (pending_ == 0) TRYV(begin());
    ++pending_;
    bytes_ += release.content.size();
    queue_release_write(redis_, keys_, release);
    return pending_ < kMaxBatchReleases && bytes_ < kMaxBatchBytes ? Result<>() : flush();
  }

  // Writes the releases that were collected.
  Result<> flush() {
    if (pending_ == 0) return {};
    pending_ = 0;
    bytes_ = 0;
    redis_.queue_command({"PEXPIRE", keys_.sync_lock_key(), kLockTtlMs});
    return commit();
  }

  // Removes keys under the prefix that are not published.
  Result<std::size_t> sweep() {
    const std::string pattern = make_scan_pattern(keys_.prefix);
    std::size_t removed = 0;
    std::string cursor = "0";
    do {
      redis_.queue_command({"PEXPIRE", keys_.sync_lock_key(), kLockTtlMs});  // scanning may take long
      TRY(const Reply reply, redis_.execute({"SCAN", cursor, "MATCH", pattern, "COUNT", "1000"}));
      if (reply.elements.size() != 2) return fail(Code::internal, "unexpected reply from Redis to SCAN");
      cursor = reply.elements[0].text;
      std::vector<std::string> stale_keys;
      for (const Reply& key : reply.elements[1].elements) {
        if (is_stale_key(key.text)) stale_keys.push_back(key.text);
      }
      TRYV(remove(stale_keys));
      removed += stale_keys.size();
    } while (cursor != "0");
    return removed;
  }

  Result<> finish(const EdgeCopyPosition& position) {
    TRYV(begin());
    queue_write_position(redis_, keys_, position);
    redis_.queue_command({"DEL", keys_.sync_lock_key()});
    queue_resync_message(redis_, keys_, position.synced_revision);
    return commit();
  }

  std::size_t count() const { return published_.size(); }

 private:
  static std::unexpected<Error> concurrent_write_error() { return fail(errors::EdgeCopyWrittenByOther{}); }

  // Starts a transaction that succeeds only if we still hold the lock.
  Result<> begin() {
    redis_.queue_command({"WATCH", keys_.sync_lock_key()});
    TRY(const Reply token, redis_.execute({"GET", keys_.sync_lock_key()}));
    if (token.text != lock_token_) return concurrent_write_error();
    redis_.begin_transaction();
    return {};
  }
  Result<> commit() {
    TRY(const bool done, redis_.try_commit_transaction());
    if (!done) return concurrent_write_error();
    return {};
  }

  bool is_stale_key(std::string_view key) const {
    for (const std::string& start : {keys_.content_key(""), keys_.meta_key("")}) {
      if (key.starts_with(start)) return !published_.contains(hash128(key.substr(start.size())));
    }
    return false;
  }
  Result<> remove(const std::vector<std::string>& stale_keys) {
    if (stale_keys.empty()) return {};
    TRYV(begin());
    for (const std::string& key : stale_keys)
      redis_.queue_command({"UNLINK", key});
    redis_.queue_command({"PEXPIRE", keys_.sync_lock_key(), kLockTtlMs});
    return commit();
  }

  Connection& redis_;
  const KeyBuilder& keys_;
  std::uint64_t term_;
  std::string lock_token_;
  AddressHashSet published_;
  std::size_t pending_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace

Result<EdgeCopyPosition> run_full_sync(Connection& redis, const KeyBuilder& key_builder, const state::ChangeFeed& feed,
                                       const OptionalEdgeCopyPosition& expected_position, std::uint64_t raft_term,
                                       const Clock& clock, const std::stop_token& stop) {
  const auto started_at = clock.now();
  FullSync sync(redis, key_builder, raft_term);
  TRYV(sync.acquire_lock(expected_position));
  const Deadline deadline(clock, started_at + kFullSyncTimeout, stop);
  Revision latest = 0;
  const auto on_release = [&](const state::FeedRelease& entry) {
    latest = std::max(latest, entry.release->revision);
    return sync.add(*entry.release);
  };
  TRY(const auto filled_to, feed.for_each_published_config(on_release, deadline));
  TRYV(sync.flush());
  TRY(const std::size_t removed, sync.sweep());
  TRY(EdgeCopyPosition position, read_release_position(feed, filled_to.release_id, deadline));
  position.synced_revision = latest;
  TRYV(sync.finish(position));
  kLog.info(
      "the edge copy was filled",
      {{"configs", sync.count()},
       {"removed", removed},
       {"release", position.release_id},
       {"took", format_duration(std::chrono::duration_cast<std::chrono::milliseconds>(clock.now() - started_at))}});
  return position;
}

}  // namespace cc::redis
