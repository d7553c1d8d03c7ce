#include "server/archive/archive.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <mutex>
#include <thread>
#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "server/archive/differences.h"
#include "server/archive/errors.h"
#include "server/archive/logger.h"
#include "server/archive/pool.h"
#include "server/archive/primary.h"
#include "server/archive/projection.h"
#include "server/archive/queries.h"
#include "server/archive/servers.h"
#include "store/state/feed/projection_stall.h"
#include "store/state/queries/page.h"

namespace cc::archive {
namespace {

// Leaves time for the next server if one does not answer.
constexpr std::chrono::seconds kArchiveTimeout{5};

}  // namespace

Result<> check_hosts(std::string_view hosts) {
  if (hosts.empty()) return {};
  TRYV(parse_servers(hosts, 1));
  return {};
}

std::string_view to_string(Source source) {
  switch (source) {
    case Source::node:
      return "node";
    case Source::replica:
      return "replica";
    case Source::primary:
      return "primary";
  }
  std::unreachable();
}

struct Archive::Impl {
  // What the last check of the servers has found in the state of this node.
  struct Measured {
    std::string cluster_id;
    state::FeedPosition needed;  // a server must have it to be queried: this node may have deleted everything up to it
    std::chrono::milliseconds lag{0};
    bool stalled = false;

    bool is_ours(const std::optional<Position>& position) const {
      return position && position->cluster_id == cluster_id;
    }
  };

  Impl(PoolOptions options, const Path& state_file, EventNotifier& committed, const Clock& clock_)
      : clock(clock_),
        pool(std::move(options), clock_),
        feed(state_file),
        servers(pool, clock_,
                [this] {
                  if (const auto done = measure_lag(); !done)
                    kLog.debug("cannot measure the lag of the archive", {{"reason", done.error()}});
                }),
        projection(pool, servers, state_file, committed, clock_) {}

  Limit limit(const Deadline& until) const {
    return {.until = clock.now() + std::min<std::chrono::milliseconds>(until.left(), kArchiveTimeout), .cancelled = {}};
  }

  // Runs `question(connection, position)` on the first server that answers, in one transaction. Nothing if no server
  // answers.
  template <class T, class Question>
  std::optional<Answer<T>> query(const Deadline& until, const Question& question) {
    const Measured known = measured();
    for (const std::size_t server : servers.readers(known.needed)) {
      const ServerState seen = servers.all()[server];
      if (!known.is_ours(seen.position)) continue;
      auto answer = pool.with(server, limit(until), [&](Connection& connection) -> Result<T> {
        connection.begin("REPEATABLE READ READ ONLY");
        const auto position = read_position(connection);
        if (!position) return fail(errors::ArchiveGone{});
        TRY(T found, question(connection, position->written));
        connection.commit();
        return found;
      });
      if (answer)
        return Answer<T>{.value = *std::move(answer), .source = seen.primary ? Source::primary : Source::replica};
      kLog.warn("an archive server failed to answer a query",
                {{"server", pool.servers()[server].to_string()}, {"reason", answer.error()}});
      if (answer.error().code == Code::unavailable) servers.failed(server, answer.error());
    }
    return std::nullopt;
  }

  Measured measured() const {
    const std::lock_guard lock(measured_mutex);
    return measured_;
  }

  std::optional<state::FeedPosition> archived() const {
    const Measured known = measured();
    for (const ServerState& server : servers.all()) {
      if (server.answers && server.primary && known.is_ours(server.position)) return server.position->at;
    }
    return std::nullopt;
  }

  // The position of an archive that ends at `at`. requires: `reading` is locked
  Result<Position> position_at(const state::FeedPosition& at) const {
    TRY(const state::FeedNewest here, feed.newest({}));
    TRY(const state::FeedBatch missing, feed.read(at, {.releases = 1}, {}));
    Position position{.cluster_id = here.cluster_id, .at = at, .written = at, .revision = here.revision};
    const auto lacks = [&](Revision revision) {
      if (revision != 0) position.revision = std::min(position.revision, revision - 1);
    };
    if (!missing.releases.empty()) lacks(missing.releases.front().release->revision);
    for (const AuditRecord& record : missing.audits)
      lacks(record.revision);
    return position;
  }

  // Without the primary there are two other sources of its position: the replicas, and the state, in which the leader
  // records it. The state is the only one after a restart, or if only this node cannot reach the database.
  // requires: `reading` is locked
  Result<> estimate_position(const Measured& before, const Measured& now) {
    const std::vector<ServerState> all = servers.all();
    if (std::ranges::any_of(all, [](const ServerState& each) { return each.answers && each.primary; })) return {};
    const auto is_news = [&](const state::FeedPosition& at) {
      const auto last = servers.last_position();
      return !last || precedes(last->at, at);
    };
    // An unchanged record may be older than a loss of data that this node has seen.
    if ((before.cluster_id.empty() || now.needed != before.needed) && is_news(now.needed)) {
      TRY(const Position recorded, position_at(now.needed));
      servers.note(recorded);
    }
    for (const ServerState& replica : all) {
      if (replica.answers && now.is_ours(replica.position) && is_news(replica.position->at))
        servers.note(*replica.position);
    }
    return {};
  }

  // Measures the age of the oldest data that the archive does not have, from its last known position.
  Result<> measure_lag() {
    const std::lock_guard lock(reading);
    TRY(const state::FeedNewest here, feed.newest({}));
    if (here.cluster_id.empty()) return {};
    Measured now{.cluster_id = here.cluster_id, .needed = here.archived};
    TRYV(estimate_position(measured(), now));
    const auto last = servers.last_position();
    const state::FeedPosition at = now.is_ours(last) ? last->at : state::FeedPosition();
    TRY(const state::FeedBatch missing, feed.read(at, {.releases = 1, .audits = 1}, {}));
    Wall oldest = Wall::max();
    if (!missing.releases.empty()) oldest = missing.releases.front().committed;
    if (!missing.audits.empty()) oldest = std::min(oldest, missing.audits.front().time);
    const bool behind = oldest != Wall::max();
    if (behind) now.lag = std::max(clock.wall() - oldest, std::chrono::milliseconds(0));
    now.stalled = stall.is_stalled(at, behind, clock.now());
    const std::lock_guard measured_lock(measured_mutex);
    measured_ = std::move(now);
    return {};
  }

  const Clock& clock;
  Pool pool;
  std::mutex reading;            // locked while the feed is read
  state::ChangeFeed feed;        // guarded by reading
  state::ProjectionStall stall;  // guarded by reading
  mutable std::mutex measured_mutex;
  Measured measured_;  // guarded by measured_mutex
  Servers servers;
  Projection projection;
};

Archive::Archive(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Archive::~Archive() = default;

Result<std::unique_ptr<Archive>> Archive::open(const Options& options, const Path& state_file, EventNotifier& committed,
                                               const Clock& clock) {
  TRY(auto servers, parse_servers(options.hosts, options.port));
  PoolOptions pool{.servers = std::move(servers),
                   .access = access_of(options),
                   .size = options.pool_size,
                   .max_lifetime = options.max_lifetime};
  return std::unique_ptr<Archive>(new Archive(std::make_unique<Impl>(std::move(pool), state_file, committed, clock)));
}

void Archive::write(const std::stop_token& stop) {
  impl_->projection.run(stop);
}

std::optional<state::FeedPosition> Archive::position() const {
  return impl_->archived();
}

ProjectionStatus Archive::status(Revision here) const {
  const Projection::Status written = impl_->projection.status();
  const Pool::Use use = impl_->pool.use();
  ProjectionStatus status{.writing = written.running,
                          .error = written.error,
                          .batches = written.batches,
                          .errors = written.errors,
                          .connects = use.connects,
                          .went_back = written.went_back,
                          .connections = {.open = use.open, .in_use = use.taken}};
  bool has_primary = false, looked = false;
  const std::vector<ServerState> servers = impl_->servers.all();
  for (std::size_t i = 0; i < servers.size(); ++i) {
    const ServerState& server = servers[i];
    const Revision revision = server.position ? server.position->revision : 0;
    status.endpoints.push_back({.address = impl_->pool.servers()[i].to_string(),
                                .role = !server.answers  ? ""
                                        : server.primary ? "primary"
                                                         : "replica",
                                .revision = revision,
                                .error = server.error});
    looked = looked || server.answers || !server.error.empty();
    has_primary = has_primary || (server.answers && server.primary);
  }
  const Impl::Measured measured = impl_->measured();
  if (const auto last = impl_->servers.last_position(); measured.is_ours(last)) status.revision = last->revision;
  if (written.running && written.error.empty() && written.position) status.revision = written.position->revision;
  if (status.error.empty() && looked && !has_primary) status.error = "no primary of the archive is reachable";
  if (status.error.empty() && !written.running && measured.stalled) status.error = state::kStalledProjection;
  status.lag_revisions = here - std::min(here, status.revision);
  status.lag = measured.lag;
  return status;
}

Result<Answer<Page<ReleaseInfo>>> Archive::history(const state::Queries& here, const ConfigKey& key,
                                                   const PageRequest& page, const Deadline& until) {
  using Found = Page<ReleaseInfo>;
  TRY(const std::uint64_t before,
      state::decode_numbered_cursor(page, state::kByRelease, std::numeric_limits<std::int64_t>::max()));
  // The node knows which configs there are.
  TRY(Found own, here.history(key, page));
  TRY(const std::uint64_t first_release, here.first_own_release(key));
  const auto answer =
      impl_->query<Found>(until, [&](Connection& connection, const state::FeedPosition& at) -> Result<Found> {
        TRY(Found found, here.history(key, page, at.release));
        if (!found.next.empty()) return found;
        const std::uint64_t from = std::min(before, at.release + 1);
        const std::size_t room = page.limit - found.items.size();
        const auto older = query_history(connection, {key, first_release}, from, room + 1);
        std::uint64_t last = from;
        for (const auto& each : older) {
          if (found.items.size() == page.limit) {
            found.next = state::make_cursor(state::kByRelease, std::to_string(last));
            break;
          }
          found.items.push_back(each.item);
          last = each.id;
        }
        return found;
      });
  if (answer) return *answer;
  return Answer<Found>{.value = std::move(own), .source = Source::node};
}

Result<Answer<ReleasePtr>> Archive::release(const state::Queries& here, const ConfigKey& key, Version version,
                                            const Deadline& until) {
  auto own = here.release(key, version);
  if (own || own.error().code != Code::not_found) return from_here(std::move(own));
  TRY(const std::uint64_t first_release, here.first_own_release(key));
  const auto answer =
      impl_->query<ReleasePtr>(until, [&](Connection& connection, const state::FeedPosition&) -> Result<ReleasePtr> {
        return query_release(connection, {key, first_release}, version);
      });
  if (!answer || !answer->value) return from_here(std::move(own));
  if (const Release& found = *answer->value; sha256_hex(found.content.unguarded()) != found.sha256) {
    return fail(errors::ArchiveContentDiffers{.key = found.key_text, .version = found.version});
  }
  return *answer;
}

Result<Answer<Page<AuditRecord>>> Archive::audit(const state::Queries& here, const AuditFilter& filter,
                                                 const PageRequest& page, const Deadline& until) {
  using Found = Page<AuditRecord>;
  TRY(const std::uint64_t before,
      state::decode_numbered_cursor(page, state::kByRecord, std::numeric_limits<std::int64_t>::max()));
  std::optional<Error> failed_here;
  const auto answer =
      impl_->query<Found>(until, [&](Connection& connection, const state::FeedPosition& at) -> Result<Found> {
        auto newest = here.audit(filter, page, at.audit);
        if (!newest) {
          failed_here = newest.error();
          return Found();
        }
        Found found = *std::move(newest);
        if (!found.next.empty()) return found;
        const std::uint64_t from = std::min(before, at.audit + 1);
        std::uint64_t last = from;
        for (AuditRecord& each : query_audit(connection, filter, from, page.limit - found.items.size() + 1)) {
          if (found.items.size() == page.limit) {
            found.next = state::make_cursor(state::kByRecord, std::to_string(last));
            break;
          }
          last = each.id;
          found.items.push_back(std::move(each));
        }
        return found;
      });
  if (failed_here) return fail(*std::move(failed_here));
  if (answer) return *answer;
  return from_here(here.audit(filter, page));
}

Result<ReleasePtr> Archive::gray_content(const state::Queries& here, const ConfigKey& key, Revision revision,
                                         const Deadline& until) {
  TRY(ReleasePtr own, here.gray_content(key, revision));
  if (own) return own;
  TRY(const std::uint64_t first_release, here.first_own_release(key));
  const auto answer =
      impl_->query<ReleasePtr>(until, [&](Connection& connection, const state::FeedPosition&) -> Result<ReleasePtr> {
        return query_gray_content(connection, {key, first_release}, revision);
      });
  if (!answer || !answer->value) return nullptr;
  if (sha256_hex(answer->value->content.unguarded()) != answer->value->sha256)
    return fail(errors::ArchiveGrayContentDiffers{.key = key.to_string(), .revision = revision});
  return answer->value;
}

Result<std::vector<GrayContentInfo>> Archive::gray_contents(const state::Queries& here, const ConfigKey& key,
                                                            Version first, Version last, const Deadline& until) {
  using Found = std::vector<GrayContentInfo>;
  constexpr std::size_t kLimit = 1000;
  TRY(Found found, here.gray_contents(key));
  TRY(const std::uint64_t first_release, here.first_own_release(key));
  const auto answer =
      impl_->query<Found>(until, [&](Connection& connection, const state::FeedPosition&) -> Result<Found> {
        return query_gray_contents(connection, {key, first_release}, first, last, kLimit);
      });
  if (answer) found.insert(found.end(), answer->value.begin(), answer->value.end());
  // The node has the newer status.
  std::ranges::stable_sort(found, std::greater(), &GrayContentInfo::revision);
  found.erase(std::ranges::unique(found, {}, &GrayContentInfo::revision).begin(), found.end());
  return found;
}

Result<Archive::Verified> Archive::verify(const state::FeedPosition& after, const Deadline& until) {
  TRY(const std::size_t server, impl_->servers.find_primary({}));
  const Limit limit{.until = impl_->clock.now() + until.left(), .cancelled = {}};
  return impl_->pool.with(server, limit, [&](Connection& connection) -> Result<Verified> {
    connection.begin("REPEATABLE READ READ ONLY");
    const auto position = read_position(connection);
    if (!position) return fail(errors::ArchiveNotCreated{});
    if (position->rebuilding()) {
      return fail(errors::ArchiveRebuilding{});
    }
    const std::lock_guard lock(impl_->reading);
    TRY(state::FeedBatch here, impl_->feed.read(after, {.gray_contents = true}, until));
    // Data that is not archived yet is no difference.
    std::erase_if(here.releases, [&](const auto& each) { return each.id > position->at.release; });
    std::erase_if(here.audits, [&](const auto& each) { return each.id > position->at.audit; });
    Verified verified{.until = {.release = std::min(here.until.release, position->at.release),
                                .audit = std::min(here.until.audit, position->at.audit)},
                      .archive = position->at,
                      .releases = here.releases.size(),
                      .audits = here.audits.size(),
                      .differences = {},
                      .all = false};
    verified.all = verified.until == position->at || here.all();
    verified.differences =
        differences(here.releases, query_releases(connection, after.release, verified.until.release));
    const auto of_audits = differences(here.audits, query_audits(connection, after.audit, verified.until.audit));
    verified.differences.insert(verified.differences.end(), of_audits.begin(), of_audits.end());
    for (const auto& [content, status] : here.gray_contents) {
      if (content->revision > position->revision) continue;
      const ReleasePtr there = query_gray_content(connection, {content->key}, content->revision);
      if (there && there->content.unguarded() == content->content.unguarded() && there->sha256 == content->sha256)
        continue;
      verified.differences.push_back(fmt::format("gray release {} of {}, revision {}: {}", content->gray_name,
                                                 content->key_text, content->revision,
                                                 there ? "the content differs" : "it is missing"));
    }
    connection.commit();
    return verified;
  });
}

Result<> Archive::encrypted_items(const std::function<Result<>(EncryptedItem&)>& each, bool complete,
                                  const Deadline& until) {
  TRY(const std::size_t server, impl_->servers.find_primary({}));
  state::FeedNewest here;
  {
    const std::lock_guard lock(impl_->reading);
    TRY(here, impl_->feed.newest(until));
  }
  const Mono give_up = impl_->limit(until).until;
  for (bool is_ready = false; !is_ready;) {
    TRY(const auto position, impl_->pool.with(server, impl_->limit(until), [](Connection& connection) {
      return Result<std::optional<Position>>(read_position(connection));
    }));
    if (!position || position->cluster_id != here.cluster_id) return fail(errors::ArchiveNotCreated{});
    is_ready = !complete || !precedes(position->at, here.at);
    if (!is_ready && impl_->clock.now() >= give_up) return fail(errors::ArchiveNotComplete{});
    if (!is_ready) std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  for (const auto kind : {EncryptedItem::Kind::release, EncryptedItem::Kind::gray_content}) {
    EncryptedItem last;
    last.kind = kind;
    const auto next_rows = [&](Connection& connection) -> Result<bool> {
      auto items = query_encrypted_items(connection, last);
      if (!items) return false;
      for (EncryptedItem& item : *items) {
        const std::string before = item.bytes;
        TRYV(each(item));
        if (item.bytes != before) update_encrypted_item(connection, item);
      }
      return true;
    };
    for (bool more = true; more;) {
      if (until.passed()) return fail(errors::DatabaseTimedOut{.server = impl_->pool.servers()[server].to_string()});
      TRY(more, impl_->pool.with(server, impl_->limit(until), next_rows));
    }
  }
  return {};
}

Result<> Archive::rebuild(const Deadline& until) {
  TRY(const std::size_t server, impl_->servers.find_primary({}));
  const Limit limit{.until = impl_->clock.now() + until.left(), .cancelled = {}};
  return impl_->pool.with(server, limit, [&](Connection& connection) -> Result<> {
    const auto position = read_position(connection);
    if (!position) return fail(errors::ArchiveNotCreated{});
    state::FeedNewest newest;
    {
      const std::lock_guard lock(impl_->reading);
      TRY(newest, impl_->feed.newest(until));
    }
    connection.begin();
    const Values last{std::to_string(newest.at.release), std::to_string(newest.at.audit)};
    connection.run(
        "UPDATE position SET release = 0, audit = 0, revision = 0, cluster_id = $3, release_written = "
        "least(release_written, $1), audit_written = least(audit_written, $2)",
        {last[0], last[1], newest.cluster_id});
    connection.run("DELETE FROM config");
    // Deletes rows of another history: this cluster will use the same numbers for other data.
    connection.run("DELETE FROM release WHERE id > $1", {last[0]});
    connection.run("DELETE FROM audit WHERE id > $1", {last[1]});
    connection.run("DELETE FROM gray_content WHERE revision > $1", {std::to_string(newest.revision)});
    connection.commit();
    return {};
  });
}

}  // namespace cc::archive
