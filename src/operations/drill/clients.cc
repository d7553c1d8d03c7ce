#include "operations/drill/clients.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/async/interruptible_sleep.h"
#include "client/call.h"
#include "contract/cluster/nodes.h"
#include "contract/identity/login.h"
#include "operations/drill/errors.h"
#include "operations/drill/json_answer.h"

namespace cc::drill {
namespace {

constexpr std::chrono::milliseconds kBetweenReads{100}, kBetweenPublishes{1000};

Result<std::string> log_in(const ClientAccess& access) {
  TRY(EntryPoints client, EntryPoints::open(access.entry_points, access.ca_file, access.token));
  if (!access.token.empty()) {
    TRYV(client.send(client::request_of(contract::kReadCluster, {})));
    return access.token;
  }
  const auto response = client.send(client::request_of(contract::kLogIn, {"admin", access.password}));
  if (!response && response.error().code == Code::unauthenticated) return fail(errors::DrillNeedsAdmin{});
  if (!response) return fail(response.error());
  TRY(const auto issued, client::response_of(contract::kLogIn, *response));
  return issued.token;
}

struct Copies {
  std::uint64_t node_revision = 0;
  std::uint64_t archive = 0, edge_copy = 0;  // revisions; 0 while it is not written
};

Copies copies_in(const boost::json::value& reading) {
  const auto revision_of = [&](const char* name) -> std::uint64_t {
    const boost::json::value* copy = reading.as_object().if_contains(name);
    return copy != nullptr && copy->at("trouble").as_string().empty() ? copy->at("revision").to_number<std::uint64_t>()
                                                                      : 0;
  };
  return {.node_revision = reading.at("revision").to_number<std::uint64_t>(),
          .archive = revision_of("archive"),
          .edge_copy = revision_of("edge")};
}

}  // namespace

Clients::Clients(const ClientAccess& access, EntryPoints own, const Clock& clock)
    : clock_(clock),
      traffic_(access.only_probes ? probe_traffic(access.jwt_secret) : config_traffic()),
      status_request_(probe_request(access.jwt_secret, "drill")),
      own_(std::move(own)) {}

Result<std::unique_ptr<Clients>> Clients::start(const ClientAccess& access, bool moves_leader, const Clock& clock) {
  std::string token;
  if (moves_leader || !access.only_probes) {
    TRY(token, log_in(access));
  }
  TRY(EntryPoints own, EntryPoints::open(access.entry_points, access.ca_file, token));
  std::unique_ptr<Clients> clients(new Clients(access, std::move(own), clock));
  TRYV(clients->publish(clients->own_));
  for (const auto work : {&Clients::publish_and_pause, &Clients::read_and_pause, &Clients::watch}) {
    TRY(EntryPoints client, EntryPoints::open(access.entry_points, access.ca_file, access.only_probes ? "" : token));
    clients->threads_.emplace_back(
        [self = clients.get(), work, through = std::move(client)](const std::stop_token& stop) mutable {
          const std::stop_callback interrupt(stop, [&] { through.interrupt(); });
          while (!stop.stop_requested())
            (self->*work)(through, stop);
        });
  }
  return clients;
}

ClientFigures Clients::take_figures() {
  const std::lock_guard lock(mutex_);
  return std::exchange(figures_, {});
}

void Clients::mark() {
  const std::lock_guard lock(mutex_);
  mark_ = sent_;
  marked_ = revision_ = 0;
}

Result<> Clients::check_delivery(bool archive, bool edge_copy) {
  std::unique_lock lock(mutex_);
  if (marked_ == 0) return fail(errors::DrillPublishFails{.cause = publish_error_});
  if (watched_ < marked_) return fail(errors::DrillWatcherStalled{});
  const std::uint64_t least = marked_revision_;
  lock.unlock();
  TRY(const Copies copies, read_json(own_.send(status_request_), copies_in));
  if (revision_ == 0) revision_ = std::max(least, copies.node_revision);
  if (archive && copies.archive < revision_) return fail(errors::DrillArchiveBehind{});
  if (edge_copy && copies.edge_copy < revision_) return fail(errors::DrillEdgeCopyBehind{});
  return {};
}

Result<> Clients::check_entry_points() {
  return own_.send_to_each(status_request_);
}

Result<> Clients::make_leader(std::uint64_t node) {
  TRYV(own_.send(client::request_of(contract::kTransferLeadership, {NodeId::of(std::to_string(node))})));
  return {};
}

std::chrono::milliseconds Clients::since(Mono time) const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(clock_.now() - time);
}

void Clients::count(Requests& requests, Mono began, bool good) const {
  ++requests.sent;
  if (!good) ++requests.failed;
  requests.slowest = std::max(requests.slowest, since(began));
}

Result<> Clients::publish(EntryPoints& through) {
  std::unique_lock lock(mutex_);
  const std::uint64_t number = ++sent_;
  lock.unlock();
  const Mono began = clock_.now();
  const auto written = traffic_->write(through, number);
  lock.lock();
  count(figures_.publishes, began, written.has_value());
  if (!written) {
    publish_error_ = written.error();
    return fail(written.error());
  }
  if (written->lost) figures_.lost = figures_.lost.value_or(0) + *written->lost;
  if (number > mark_ && marked_ == 0) {
    marked_ = number;
    marked_revision_ = written->revision;
  }
  if (number > watched_) unwatched_.push_back({.number = number, .at = clock_.now()});
  return {};
}

void Clients::publish_and_pause(EntryPoints& through, const std::stop_token& stop) {
  std::ignore = publish(through);  // a failure is counted
  interruptible_sleep(kBetweenPublishes, stop);
}

void Clients::read_and_pause(EntryPoints& through, const std::stop_token& stop) {
  const Mono began = clock_.now();
  const Result<> read = traffic_->read(through);
  {
    const std::lock_guard lock(mutex_);
    count(figures_.reads, began, read.has_value());
    if (!read && figures_.read_error.empty()) figures_.read_error = read.error().message;
  }
  interruptible_sleep(kBetweenReads, stop);
}

void Clients::watch(EntryPoints& through, const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  // Changes before the latest one may have failed, and would never arrive.
  const std::uint64_t wanted = std::max(sent_, watched_ + 1);
  lock.unlock();
  const auto arrived = traffic_->watch(through, wanted);
  if (!arrived) return interruptible_sleep(kBetweenReads, stop);
  lock.lock();
  watched_ = std::max(watched_, *arrived);
  for (; !unwatched_.empty() && unwatched_.front().number <= watched_; unwatched_.pop_front())
    figures_.slowest_watch = std::max(figures_.slowest_watch, since(unwatched_.front().at));
}

}  // namespace cc::drill
