#include "server/node/leader/notification_job.h"

#include <utility>

#include "server/node/leader/wait_for_log.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

using std::chrono::milliseconds;

notifications::MailServer::StartTls start_tls_of(std::string_view text) {
  using StartTls = notifications::MailServer::StartTls;
  return text == "never" ? StartTls::never : text == "offered" ? StartTls::offered : StartTls::required;
}

void put(log::RecordDeliveries::Delivery& to, const Delivery& from) {
  to.set_first(from.first);
  to.set_last(from.last);
  to.set_changes(from.changes);
  to.set_action(from.action);
  to.set_target(from.target);
  to.set_state(std::string(to_string(from.state)));
  to.set_time_ms(from.time.time_since_epoch().count());
  to.set_attempts(from.attempts);
  to.set_status(from.status);
  to.set_took_ms(static_cast<std::uint64_t>(from.took.count()));
  to.set_answer(from.answer);
}

log::Command command_of(const std::vector<notifications::Progress>& progress, Wall now) {
  log::Command command = system_command(now);
  for (const notifications::Progress& each : progress) {
    auto& one = *command.mutable_record_deliveries()->add_progress();
    one.set_subscription(each.subscription);
    one.set_made(each.made);
    one.set_position(each.position);
    one.set_attempts(each.failure.attempts);
    one.set_failing_since_ms(each.failure.since.time_since_epoch().count());
    one.set_failure(each.failure.reason);
    for (const Delivery& delivery : each.deliveries)
      put(*one.add_deliveries(), delivery);
  }
  return command;
}

// Waits until this node's state contains everything that earlier leaders have committed.
Result<> await_earlier_leaders(consensus::Log& log, const std::stop_token& stop) {
  constexpr milliseconds kTimeout{10'000};
  LogFuture<void> delivered;
  log.read_barrier(kTimeout, delivered.callback());
  TRYV(delivered.get(stop));
  return log.flush(kTimeout);
}

}  // namespace

notifications::Options notification_options(const Settings& settings) {
  const auto& from = settings.notifications;
  return {.enabled = from.enabled,
          .outgoing = {.address_policy = notifications::parse_address_policy(from.receivers)
                                             .value_or(notifications::AddressPolicy::internet),
                       .ca_file = from.ca_file,
                       .proxy = from.proxy,
                       .no_proxy = from.no_proxy},
          .mail = {.url = from.mail_server,
                   .username = from.mail_username,
                   .password = from.mail_password,
                   .start_tls = start_tls_of(from.mail_start_tls)},
          .mail_from = from.mail_from,
          .console_url = from.console_url.empty() ? settings.sso.url : from.console_url,
          .give_up_after = from.give_up_after,
          .guard_hosts = from.guard_hosts};
}

std::unique_ptr<notifications::RetryingSender> make_retrying_sender(const Settings& settings, const Path& state_file,
                                                                    EventNotifier& committed, consensus::Log& log,
                                                                    const state::Queries& queries,
                                                                    std::function<std::string()> cluster_id,
                                                                    const Clock& clock) {
  notifications::RetryingSender::Source source{
      .state_file = state_file,
      .committed = committed,
      .catch_up = [&log](const std::stop_token& stop) { return await_earlier_leaders(log, stop); },
      .keyring = [&queries, keys = encryption_keys(settings)]() -> Result<sealing::KeyringPtr> {
        TRY(const state::Sealing sealing, queries.sealing());
        if (sealing.number == 0) return nullptr;
        TRY(auto keyring, sealing::Keyring::unwrap(sealing.wrapped, keys));
        return std::make_shared<const sealing::Keyring>(std::move(keyring));
      },
      .cluster_id = std::move(cluster_id),
      .record = [&log, &clock](const std::vector<notifications::Progress>& progress, milliseconds timeout,
                               const std::stop_token& stop) -> Result<> {
        LogFuture<std::string> answer;
        std::string command = command_of(progress, clock.wall()).SerializeAsString();
        log.propose(std::move(command), timeout, answer.callback());
        TRYV(answer.get(stop));
        return {};
      },
      .await_settled =
          [&log](const std::stop_token& stop) {
            LogFuture<void> settled;
            log.when_settled(log.delivered(), [done = settled.callback()] { done({}); });
            static_cast<void>(settled.get(stop));  // fails only after a stop, which the sender sees itself
          }};
  return std::make_unique<notifications::RetryingSender>(notification_options(settings), std::move(source), clock);
}

}  // namespace cc::node
