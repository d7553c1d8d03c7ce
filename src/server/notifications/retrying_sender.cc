#include "server/notifications/retrying_sender.h"

#include <sys/resource.h>
#include <system_error>

#include <algorithm>
#include <iterator>
#include <limits>
#include <random>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "base/async/backoff.h"
#include "base/async/interruptible_sleep.h"
#include "base/log.h"
#include "server/notifications/events.h"
#include "server/notifications/http_and_mail_client.h"
#include "server/notifications/run_limit.h"

namespace cc::notifications {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

const Logger kNotificationsLog{"notifications"};

constexpr std::size_t kRecordsAtOnce = 1000;
constexpr std::size_t kFeedConnections = 8;
constexpr milliseconds kLongestRun = 5s;  // after this time, a thread reports its progress
constexpr milliseconds kLookWhileRunning = 20ms, kLookIdle = 1s;
constexpr milliseconds kReading = 10s, kRecording = 10s, kLastRecording = 1s;
constexpr milliseconds kLongestPause = 5min;
constexpr milliseconds kMessageRefusedFor = 1h;  // so that an invalid message does not delay others for long
// Each record uses space in the log, so they have this minimum interval.
constexpr milliseconds kFromRecordToRecord = 5s;
// Positions without results only save the next leader some reading. They are recorded after so many records, or after
// so much time.
constexpr std::uint64_t kFarBehind = 10'000;
constexpr milliseconds kLongAgo = 1h;
// The state keeps so many delivered, and so many failed messages of each subscription. Earlier ones are not recorded.
constexpr std::size_t kMaxRecorded = 300;
// Deliveries in one entry of the log. The results of further subscriptions are in the next one.
constexpr std::size_t kMaxInOneRecord = 3000;

std::uint64_t open_files_allowed() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : 0;
}

// 1 s, 2 s, 4 s … 5 min, with random jitter.
milliseconds pause_after(std::uint64_t attempts) {
  thread_local std::minstd_rand random{std::random_device()()};
  const milliseconds whole =
      std::min<milliseconds>(kLongestPause, 1s * (1LL << std::min<std::uint64_t>(attempts - 1, 10)));
  return whole / 2 + whole / 2 * random() / std::minstd_rand::max();
}

bool is_wanted(const Subscription& subscription, const AuditRecord& record) {
  return (subscription.until == 0 || record.id <= subscription.until) && is_for(subscription, record);
}

Delivery delivery_of(const Message& message, const Attempt& attempt, std::uint64_t attempts, Wall now) {
  const AuditRecord& first = message.changes.front().record;
  return {.first = first.id,
          .last = message.last,
          .changes = message.records,
          .action = first.action,
          .target = first.target,
          .state = attempt.accepted() ? Delivery::State::delivered : Delivery::State::failed,
          .time = now,
          .attempts = attempts,
          .status = attempt.status,
          .took = attempt.took,
          .answer = attempt.answer};
}

}  // namespace

RetryingSender::RetryingSender(Options options, Source source, const Clock& clock)
    : options_(std::move(options)),
      source_(std::move(source)),
      clock_(clock),
      max_runs_(max_runs_for(open_files_allowed())),
      feed_(source_.state_file, kFeedConnections) {}
RetryingSender::~RetryingSender() = default;

RetryingSender::Status RetryingSender::status() const {
  return {.delivered = delivered_, .refused = refused_, .given_up = given_up_, .failing = failing_};
}

Deadline RetryingSender::reading(const std::stop_token& stop) const {
  return {clock_, clock_.now() + kReading, stop};
}

std::string RetryingSender::message_id(std::uint64_t record) const {
  return fmt::format("{}-{}", cluster_id_, record);
}

void RetryingSender::run(const std::stop_token& stop) {
  Backoff backoff;
  while (!stop.stop_requested()) {
    const auto ended = follow(stop);
    if (!ended && !stop.stop_requested())
      kNotificationsLog.warn("notifications cannot be sent; retrying", {{"reason", ended.error()}});
    channels_.clear();  // the next attempt continues with the positions in the state
    leftover_.clear();
    failing_ = 0;
    backoff.wait(stop);
  }
}

Result<> RetryingSender::follow(const std::stop_token& stop) {
  while ((cluster_id_ = source_.cluster_id()).empty()) {
    if (stop.stop_requested()) return {};
    interruptible_sleep(100ms, stop);
  }
  TRYV(source_.catch_up(stop));
  generation_ = {};
  TRY(read_until_, feed_.newest(reading(stop)));
  while (!stop.stop_requested()) {
    // Before the state is read, so that commits during the reading are not missed.
    const std::uint64_t heard = source_.committed.count();
    TRYV(look_for_changes_of_subscriptions(stop));
    TRYV(read_records(stop));
    collect_runs();
    start_runs(stop);
    record(stop, false);
    source_.committed.wait(heard, next_look(), stop);
  }
  for (auto& [name, channel] : channels_) {
    if (channel.running.valid()) take(channel, channel.running.get());
  }
  record(stop, true);
  return {};
}

milliseconds RetryingSender::next_look() const {
  milliseconds next = kLookIdle;
  const Mono now = clock_.now();
  for (const auto& [name, channel] : channels_) {
    if (channel.running.valid()) return kLookWhileRunning;
    if (channel.has_news || channel.repeats)
      next = std::min(next, std::max(std::chrono::ceil<milliseconds>(channel.due - now), 1ms));
  }
  return next;
}

Result<> RetryingSender::look_for_changes_of_subscriptions(const std::stop_token& stop) {
  TRY(const auto generation, feed_.generation(reading(stop)));
  if (generation == generation_) return {};
  std::vector<Subscription> subscriptions;
  sealing::KeyringPtr keyring;
  if (generation.count != 0) {
    TRY(subscriptions, feed_.subscriptions(reading(stop)));
    TRY(keyring, source_.keyring());
  }
  for (auto at = channels_.begin(); at != channels_.end();) {
    const auto& [name, channel] = *at;
    const auto found = std::ranges::lower_bound(subscriptions, name, {}, &Subscription::name);
    if (found != subscriptions.end() && found->name == name && found->made == channel.subscription.made) {
      ++at;
      continue;
    }
    at->second.cancel.request_stop();
    if (at->second.running.valid()) leftover_.push_back(std::move(at->second.running));
    at = channels_.erase(at);
  }
  // The records are read once for all channels, from the lowest position.
  for (Subscription& each : subscriptions) {
    if (!channels_.contains(each.name)) read_until_ = std::min(read_until_, each.position);
    update(std::move(each), keyring.get());
  }
  generation_ = generation;
  return {};
}

void RetryingSender::update(Subscription subscription, const sealing::Keyring* keyring) {
  auto receiver = open_receiver(keyring, subscription);
  std::string server = receiver ? server_of(receiver->address) : std::string();
  const auto known = channels_.find(subscription.name);
  if (known == channels_.end()) {
    const std::string name = subscription.name;
    const std::uint64_t position = subscription.position;
    const std::uint64_t attempts = subscription.failure.attempts;
    channels_.emplace(name, Channel{.subscription = std::move(subscription),
                                    .receiver = std::move(receiver),
                                    .server = std::move(server),
                                    .repeats = true,
                                    .running = {},
                                    .deliveries = {},
                                    .recorded_position = position,
                                    .recorded_attempts = attempts,
                                    .recorded = clock_.now()});
    return;
  }
  Channel& channel = known->second;
  if (channel.subscription.revision == subscription.revision) return;
  // The position in the memory of this leader is newer than the recorded one.
  subscription.position = std::max(subscription.position, channel.subscription.position);
  subscription.failure = channel.subscription.failure;
  channel.subscription = std::move(subscription);
  channel.receiver = std::move(receiver);
  channel.server = std::move(server);
  channel.repeats = true;
  channel.due = {};  // the changed receiver can accept messages now
}

Result<> RetryingSender::read_records(const std::stop_token& stop) {
  if (channels_.empty()) {
    TRY(read_until_, feed_.newest(reading(stop)));
    return {};
  }
  for (bool all = false; !all && !stop.stop_requested();) {
    TRY(const auto changes, feed_.changes(read_until_, kRecordsAtOnce, reading(stop)));
    all = changes.all;
    for (auto& [name, channel] : channels_) {
      if (channel.has_news || channel.running.valid()) continue;  // a running thread reports its own position
      std::uint64_t& position = channel.subscription.position;
      for (const AuditRecord& each : changes.records) {
        if (each.id > position && is_wanted(channel.subscription, each)) {
          channel.has_news = true;
          break;
        }
      }
      if (!channel.has_news) position = std::max(position, changes.until);
    }
    read_until_ = changes.until;
  }
  return {};
}

void RetryingSender::start_runs(const std::stop_token& stop) {
  const Mono now = clock_.now();
  std::vector<Channel*> due;
  for (auto& [name, channel] : channels_) {
    if ((channel.has_news || channel.repeats) && !channel.running.valid() && channel.due <= now)
      due.push_back(&channel);
  }
  if (due.empty()) return;
  std::ranges::sort(due, {}, [](const Channel* each) { return each->due; });  // the longest wait first
  const auto run_of = [](const Channel& of) {
    return RunLimit::Run{.server = of.server,
                         .application = of.subscription.application,
                         .failing = of.subscription.failure.attempts != 0};
  };
  RunLimit limit(max_runs_ - std::min(max_runs_, leftover_.size()));
  for (const auto& [name, channel] : channels_) {
    if (channel.running.valid()) limit.add(run_of(channel));
  }
  for (Channel* const each : due) {
    if (!limit.allows(run_of(*each))) continue;
    start_run(*each, stop);
    if (each->running.valid()) limit.add(run_of(*each));
  }
}

void RetryingSender::start_run(Channel& channel, const std::stop_token& stop) {
  if (!channel.receiver) {
    kNotificationsLog.error("the address of a subscription cannot be decrypted",
                            {{"subscription", channel.subscription.name}, {"reason", channel.receiver.error()}});
    channel.due = clock_.now() + kLongestPause;
    return;
  }
  const Repeated repeated = channel.repeats ? Repeated(channel.recorded_position) : std::nullopt;
  try {
    channel.running = std::async(std::launch::async, [this, to = channel.subscription, receiver = *channel.receiver,
                                                      repeated, stop, cancel = channel.cancel] {
      std::stop_source source = cancel;
      const std::stop_callback at_stop(stop, [&source] { source.request_stop(); });
      return run_for(to, receiver, repeated, cancel.get_token());
    });
  } catch (const std::system_error& error) {
    kNotificationsLog.warn("a thread for a notification cannot be started; retrying",
                           {{"subscription", channel.subscription.name}, {"reason", error.what()}});
    channel.due = clock_.now() + kLookIdle;
    return;
  }
  channel.repeats = false;
  channel.has_news = false;
}

void RetryingSender::collect_runs() {
  for (auto& [name, channel] : channels_) {
    if (channel.running.valid() && channel.running.wait_for(0s) == std::future_status::ready)
      take(channel, channel.running.get());
  }
  std::erase_if(leftover_, [](const auto& each) { return each.wait_for(0s) == std::future_status::ready; });
  failing_ = static_cast<std::uint64_t>(std::ranges::count_if(
      channels_, [](const auto& each) { return each.second.subscription.failure.attempts != 0; }));
}

void RetryingSender::take(Channel& channel, Run run) {
  Subscription& subscription = channel.subscription;
  const bool was_failing = subscription.failure.attempts != 0, is_failing = run.failure.attempts != 0;
  if (is_failing && !was_failing) {
    kNotificationsLog.warn("a receiver does not accept notifications; retrying",
                           {{"subscription", subscription.name}, {"reason", run.failure.reason}});
  }
  if (was_failing && !is_failing && !run.deliveries.empty() &&
      run.deliveries.back().state == Delivery::State::delivered)
    kNotificationsLog.info("a receiver accepts notifications again", {{"subscription", subscription.name}});
  subscription.position = std::max(subscription.position, run.position);
  subscription.failure = std::move(run.failure);
  if (run.failing || !is_failing) channel.failing = std::move(run.failing);  // otherwise there was no attempt
  if (run.repeats && is_failing) channel.recorded_attempts = 0;              // the user gets the result soon
  channel.has_news = !run.all || subscription.position < read_until_;
  channel.due = clock_.now() + (channel.repeats ? 0ms : run.pause);  // a retry was requested in the meantime
  std::ranges::move(run.deliveries, std::back_inserter(channel.deliveries));
  drop_surplus(channel);
}

// Drops results that the state would not keep. Those of requested retries must be recorded: the messages would be sent
// again.
void RetryingSender::drop_surplus(Channel& channel) {
  std::size_t delivered = 0, failed = 0;
  std::vector<Delivery> kept;
  for (Delivery& each : channel.deliveries | std::views::reverse) {
    std::size_t& count = each.state == Delivery::State::delivered ? delivered : failed;
    if (each.first <= channel.recorded_position || ++count <= kMaxRecorded) kept.push_back(std::move(each));
  }
  std::ranges::reverse(kept);
  channel.deliveries = std::move(kept);
}

bool RetryingSender::is_worth_recording(const Channel& channel, Mono now) const {
  const Subscription& subscription = channel.subscription;
  const std::uint64_t attempts = subscription.failure.attempts, recorded = channel.recorded_attempts;
  const bool has_news_of_failure = attempts == 0 ? recorded != 0 : attempts >= 2 * recorded;
  if (!channel.deliveries.empty() || has_news_of_failure) return true;
  if (subscription.until != 0 && subscription.position >= subscription.until) return true;  // then it is deleted
  const std::uint64_t moved = subscription.position - channel.recorded_position;
  const bool says_more = moved != 0 || subscription.failure.attempts != 0;
  return moved >= kFarBehind || (says_more && now - channel.recorded >= kLongAgo);
}

void RetryingSender::record(const std::stop_token& stop, bool last) {
  const Mono now = clock_.now();
  if (!last && now - last_recorded_ < kFromRecordToRecord) return;
  std::vector<const Channel*> worth;
  for (const auto& [name, channel] : channels_) {
    if (is_worth_recording(channel, now)) worth.push_back(&channel);
  }
  // First those with few results and a long wait, so that busy subscriptions do not keep others out of the entry.
  std::ranges::sort(worth, {}, [now](const Channel* each) {
    return (each->recorded - now).count() / (std::ssize(each->deliveries) + 1);
  });
  std::vector<Progress> all;
  std::size_t results = 0;
  for (const Channel* const each : worth) {
    if (results >= kMaxInOneRecord) break;
    const Channel& channel = *each;
    results += channel.deliveries.size() + 1;
    const Subscription& it = channel.subscription;
    all.push_back({.subscription = it.name,
                   .made = it.made,
                   .position = it.position,
                   .deliveries = channel.deliveries,
                   .failure = it.failure});
    if (channel.failing) all.back().deliveries.push_back(*channel.failing);
  }
  if (all.empty()) return;
  last_recorded_ = now;
  // After a stop request, the last results are recorded anyway, so the stop token is not used.
  const auto recorded = source_.record(all, last ? kLastRecording : kRecording, last ? std::stop_token() : stop);
  if (!recorded) {
    kNotificationsLog.debug("the progress of notifications is not recorded yet", {{"reason", recorded.error()}});
    return;
  }
  for (const Progress& each : all) {
    Channel& channel = channels_.at(each.subscription);
    channel.deliveries.clear();
    channel.recorded_position = each.position;
    channel.recorded_attempts = each.failure.attempts;
    channel.recorded = now;
  }
}

RetryingSender::Run RetryingSender::run_for(const Subscription& subscription, const Receiver& receiver,
                                            Repeated repeated, const std::stop_token& stop) {
  Run run{.position = subscription.position,
          .repeats = repeated.has_value(),
          .deliveries = {},
          .failure = subscription.failure};
  Sender sender(options_, cluster_id_, clock_);
  const Mono end = clock_.now() + kLongestRun;
  const auto cannot_go_on = [&](const Error& why) {
    if (!stop.stop_requested())
      kNotificationsLog.warn("a notification cannot be created; retrying",
                             {{"subscription", subscription.name}, {"reason", why}});
    run.pause = 1s;
    return run;
  };
  if (repeated) {
    if (const auto sent = send_again(sender, subscription, receiver, *repeated, run, stop); !sent)
      return cannot_go_on(sent.error());
  }
  while (!run.all && run.pause == 0ms && !stop.stop_requested() && clock_.now() < end) {
    if (const auto sent = send_next(sender, subscription, receiver, run, stop); !sent)
      return cannot_go_on(sent.error());
  }
  return run;
}

Result<RetryingSender::Pending> RetryingSender::read_messages(const Subscription& subscription, std::uint64_t after,
                                                              std::uint64_t last, const std::stop_token& stop) const {
  MessageBatch batch(limits_of(subscription.form).commits);
  Pending pending{.until = after};
  for (bool is_full = false; !is_full && !pending.all;) {
    const auto limit = static_cast<std::size_t>(std::min<std::uint64_t>(kRecordsAtOnce, last - pending.until));
    TRY(auto read, feed_.changes(pending.until, limit, reading(stop)));
    for (AuditRecord& each : read.records) {
      const std::uint64_t id = each.id;
      is_full = id <= last && is_wanted(subscription, each) && !batch.add(std::move(each));
      if (is_full) break;
      pending.until = id;
    }
    pending.all = !is_full && (read.all || pending.until >= last);
  }
  pending.messages = std::move(batch.messages());
  return pending;
}

Result<> RetryingSender::describe(Message& message, const Subscription& subscription, const Deadline& until) const {
  if (subscription.form == MessageForm::spring_refresh || subscription.form == MessageForm::spring_bus_refresh) {
    message.changes.resize(1);  // the request contains no details
    message.changes.shrink_to_fit();
    return {};
  }
  for (Change& each : message.changes)
    TRYV(describer_.describe(each, subscription, until));
  return {};
}

// Whether a refused message has exceeded the time limit for retries.
Result<bool> RetryingSender::is_given_up(const Attempt& attempt, std::uint64_t record, const Deadline& until) const {
  const milliseconds longest = attempt.judged.verdict == Verdict::message_refused
                                   ? std::min(options_.give_up_after, kMessageRefusedFor)
                                   : options_.give_up_after;
  TRY(const std::uint64_t old, feed_.older_than(longest, until));
  return record <= old;
}

// Sends the messages of one batch of records. Sets run.all if there are no more records.
Result<> RetryingSender::send_next(Sender& sender, const Subscription& subscription, const Receiver& receiver, Run& run,
                                   const std::stop_token& stop) {
  const FormLimits limits = limits_of(subscription.form);
  const Mono end = clock_.now() + kLongestRun;
  TRY(Pending pending, read_messages(subscription, run.position, std::numeric_limits<std::uint64_t>::max(), stop));
  if (!pending.messages.empty()) source_.await_settled(stop);
  for (Message& message : pending.messages) {
    if (stop.stop_requested()) return {};
    const std::uint64_t first = message.changes.front().record.id;
    TRYV(describe(message, subscription, reading(stop)));
    const Attempt attempt = sender.send(receiver, message.changes, message_id(first), stop);
    const std::uint64_t attempts = run.failure.attempts + 1;
    if (!attempt.accepted()) {
      if (stop.stop_requested()) return {};
      ++refused_;
      const Wall since = run.failure.attempts == 0 ? clock_.wall() : run.failure.since;
      run.failure = {.attempts = attempts, .since = since, .reason = attempt.answer};
      if (attempt.status != 0) run.failure.reason = fmt::format("{}: {}", attempt.status, attempt.answer);
      TRY(const bool given_up, is_given_up(attempt, first, reading(stop)));
      if (!given_up) {
        run.failing = delivery_of(message, attempt, attempts, clock_.wall());
        run.failing->state = Delivery::State::waiting;
        run.pause = std::max<milliseconds>(pause_after(attempts), attempt.judged.wait);
        return {};
      }
      ++given_up_;
      kNotificationsLog.error("a notification has failed and is not retried",
                              {{"subscription", subscription.name}, {"reason", run.failure.reason}});
    } else {
      ++delivered_;
    }
    run.failure = {};
    run.failing.reset();
    run.deliveries.push_back(delivery_of(message, attempt, attempts, clock_.wall()));
    run.position = message.last;
    if (limits.apart != 0ms || clock_.now() >= end) {
      run.pause = limits.apart;
      return {};
    }
  }
  run.failure = {};  // also if the failing message does not match the subscription any more
  run.failing.reset();
  run.position = std::max(run.position, pending.until);
  run.all = pending.all;
  return {};
}

Result<> RetryingSender::send_again(Sender& sender, const Subscription& subscription, const Receiver& receiver,
                                    std::uint64_t until, Run& run, const std::stop_token& stop) {
  TRY(const auto waiting, feed_.waiting(subscription.name, reading(stop)));
  for (const Delivery& before : waiting) {
    if (stop.stop_requested() || before.first > until) return {};  // they are ordered
    TRY(Pending pending, read_messages(subscription, before.first - 1, before.last, stop));
    Attempt attempt{.judged = {}, .answer = "its audit records were deleted, or no longer match the subscription"};
    if (!pending.messages.empty()) {
      Message& message = pending.messages.front();
      TRYV(describe(message, subscription, reading(stop)));
      attempt = sender.send(receiver, message.changes, message_id(before.first), stop);
      if (!attempt.accepted() && stop.stop_requested()) return {};
      ++(attempt.accepted() ? delivered_ : refused_);
    }
    Delivery after = before;
    after.state = attempt.accepted() ? Delivery::State::delivered : Delivery::State::failed;
    after.time = clock_.wall();
    after.attempts = before.attempts + 1;
    after.status = attempt.status;
    after.took = attempt.took;
    after.answer = attempt.answer;
    run.deliveries.push_back(std::move(after));
    interruptible_sleep(limits_of(subscription.form).apart, stop);
  }
  return {};
}

}  // namespace cc::notifications
