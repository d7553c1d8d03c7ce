#include "server/redis/shared_counters.h"

#include <pthread.h>

#include <algorithm>
#include <condition_variable>
#include <utility>

#include <fmt/format.h>

#include "base/async/backoff.h"
#include "base/text/text.h"
#include "server/redis/logger.h"

namespace cc::redis {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr milliseconds kCountersPause = 200ms;
constexpr milliseconds kEach = 1s;
// Each read of a list starts this long before its newest entry, because the clocks of the nodes differ.
constexpr std::int64_t kOverlapMs = 60'000;
// The limit for counts and notices while Redis is slow or not available.
constexpr std::size_t kMaxHeld = 10'000;

std::int64_t ms_of(Wall time) {
  return time.time_since_epoch().count();
}

void pause(const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(lock, stop, kCountersPause, [] { return false; });
}

}  // namespace

SharedCounters::SharedCounters(Servers servers, Keys keys, std::vector<List> lists, Listener listener,
                               const Clock& clock)
    : servers_(std::move(servers)),
      keys_(std::move(keys)),
      lists_(std::move(lists)),
      listener_(std::move(listener)),
      clock_(clock),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

SharedCounters::~SharedCounters() = default;

void SharedCounters::count(const std::string& what, std::uint64_t times, milliseconds keep, bool from_first,
                           std::function<void(std::uint64_t)> on_total) {
  const std::lock_guard lock(mutex_);
  if (counted_.size() >= kMaxHeld) return;
  counted_.push_back(
      {.what = what, .times = times, .keep = keep, .from_first = from_first, .on_total = std::move(on_total)});
}

void SharedCounters::forget(const std::string& what) {
  count(what, 0, {}, false, {});
}

void SharedCounters::announce(Notice notice) {
  const std::lock_guard lock(mutex_);
  if (announced_.size() < kMaxHeld) announced_.push_back(std::move(notice));
}

void SharedCounters::run(const std::stop_token& stop) {
  ::pthread_setname_np(::pthread_self(), "cc-edge-count");
  Backoff backoff;
  for (; !stop.stop_requested(); pause(stop)) {
    if (listener_.before) listener_.before();
    const auto exchanged = exchange(stop);
    if (stop.stop_requested()) return;
    const std::string error = exchanged ? "" : exchanged.error().message;
    if (error.empty() && !error_.empty()) kLog.info("shared counters work again");
    if (!error.empty() && error_.empty())
      kLog.warn("Redis is not available: each node uses its own counters", {{"reason", error}});
    error_ = error;
    if (exchanged) {
      backoff.reset();
    } else {
      redis_.reset();
      backoff.wait(stop);
    }
  }
}

Result<> SharedCounters::exchange(const std::stop_token& stop) {
  std::vector<Counting> counted;
  std::vector<Notice> announced;
  {
    const std::lock_guard lock(mutex_);
    counted.swap(counted_);
    announced = announced_;
  }
  if (!redis_) {
    TRY(PrimaryConnection found, find_primary(servers_, {.clock = clock_, .stop = stop, .each = kEach}));
    redis_ = std::move(found.redis);
  }
  for (const Counting& each : counted)
    add(*redis_, each);
  for (const Notice& each : announced)
    add(*redis_, each);
  for (const List& list : lists_)
    redis_->add({"ZRANGEBYSCORE", keys_.notices(list.name), heard_[list.name].from, "+inf", "WITHSCORES"});
  TRY(const auto replies, redis_->exchange());
  for (const Reply& reply : replies) {
    if (reply.kind == Reply::Kind::error) return fail(Code::unavailable, printable(reply.text, 300));
  }
  {
    const std::lock_guard lock(mutex_);
    announced_.erase(announced_.begin(), announced_.begin() + static_cast<std::ptrdiff_t>(announced.size()));
  }
  for (std::size_t i = 0; i < counted.size(); ++i) {
    if (counted[i].on_total)
      counted[i].on_total(static_cast<std::uint64_t>(std::max<std::int64_t>(replies[2 * i].number, 0)));
  }
  for (std::size_t i = 0; i < lists_.size(); ++i)
    hear(lists_[i], replies[replies.size() - lists_.size() + i]);
  return {};
}

// Always adds two commands.
void SharedCounters::add(Redis& redis, const Counting& counting) const {
  const std::string key = keys_.count(counting.what);
  if (counting.times == 0) {
    redis.add({"DEL", key});
    redis.add({"PING"});
    return;
  }
  redis.add({"INCRBY", key, std::to_string(counting.times)});
  const std::string keep = std::to_string(counting.keep.count());
  if (counting.from_first) {
    redis.add({"PEXPIRE", key, keep, "NX"});
  } else {
    redis.add({"PEXPIRE", key, keep});
  }
}

// Also removes expired entries of the list.
void SharedCounters::add(Redis& redis, const Notice& notice) const {
  const auto list = std::ranges::find(lists_, notice.list, &List::name);
  if (list == lists_.end()) return;
  const std::string key = keys_.notices(notice.list);
  const std::int64_t now = ms_of(clock_.wall());
  redis.add({"ZADD", key, "NX", std::to_string(now), fmt::format("{} {}", notice.about, ms_of(notice.until))});
  redis.add({"ZREMRANGEBYSCORE", key, "-inf", fmt::format("({}", now - list->keep.count() - kOverlapMs)});
  redis.add({"PEXPIRE", key, std::to_string(list->keep.count() + kOverlapMs)});
}

// `members`: pairs of "<about> <until>" and the time of the announcement; the newest is the last.
void SharedCounters::hear(const List& list, const Reply& members) {
  Heard& heard = heard_[list.name];
  std::set<std::string> now;
  for (std::size_t i = 0; i + 1 < members.items.size(); i += 2) {
    const std::string& member = members.items[i].text;
    now.insert(member);
    if (heard.members.contains(member)) continue;
    const std::size_t blank = member.rfind(' ');
    const auto until = parse_uint(std::string_view(member).substr(blank + 1), "until");
    if (blank == std::string::npos || !until) continue;
    listener_.heard({.list = list.name,
                     .about = member.substr(0, blank),
                     .until = Wall(milliseconds(static_cast<std::int64_t>(*until)))});
  }
  heard.members = std::move(now);
  if (members.items.empty()) return;
  const auto newest = parse_uint(members.items.back().text, "when");
  if (newest) heard.from = std::to_string(static_cast<std::int64_t>(*newest) - kOverlapMs);
}

}  // namespace cc::redis
