#include "store/consensus/log_thread.h"

#include <pthread.h>
#include <signal.h>

#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "base/system/thread_name.h"
#include "store/consensus/storage/file_log_storage.h"

namespace cc::consensus {

LogThread::LogThread(Options options, StateMachine& state_machine, LogCallbacks callbacks, LogDirectory directory)
    : directory_(std::move(directory)),
      snapshots_(directory_.path(), options.min_free_bytes, options.stop_token),
      replica_({.clock = clock_,
                .disk = *this,
                .wake_event_loop = [this] { wake(); },
                .first_request_id = get_little_endian<std::uint64_t>(random_bytes(sizeof(std::uint64_t)))},
               std::move(options), state_machine, std::move(callbacks)) {}

LogThread::~LogThread() {
  replica_.request_stop();
  if (thread_.joinable()) thread_.join();
}

Result<> LogThread::start() {
  std::promise<Result<>> opened;
  auto outcome = opened.get_future();
  thread_ = std::thread(&LogThread::run, this, std::move(opened));
  return outcome.get();
}

std::unique_ptr<LogStorage> LogThread::open_log() {
  return std::make_unique<FileLogStorage>(io_, directory_);
}

void LogThread::wake() {
  if (!wakeup_pending_.exchange(true)) boost::asio::post(io_, [] {});
}

void LogThread::run(std::promise<Result<>> opened) {
  sigset_t all_signals;
  sigfillset(&all_signals);
  // Signals are for the main thread; the threads of the disk inherit this.
  pthread_sigmask(SIG_BLOCK, &all_signals, nullptr);
  set_thread_name("cc-log");

  const auto work = boost::asio::make_work_guard(io_);
  Result<> outcome = open();
  if (!outcome) replica_.request_stop();
  opened.set_value(std::move(outcome));
  for (SteadyTime next = replica_.poll(); !replica_.is_stopped(); next = replica_.poll()) {
    io_.run_one_until(next);
    io_.poll();  // A finished write must not count as pending in the next poll.
    wakeup_pending_ = false;
  }
  network_.reset();
}

Result<> LogThread::open() {
  TRYV(replica_.open());
  const Options& options = replica_.options();
  if (options.cluster_secret.empty()) return {};
  TRY(network_, make_tcp_network({.listen_address = options.listen_address.empty() ? options.advertise_address
                                                                                   : options.listen_address,
                                  .cluster_secret = options.cluster_secret,
                                  .previous_cluster_secret = options.previous_cluster_secret,
                                  .tls_certificate_file = options.tls_certificate_file,
                                  .tls_key_file = options.tls_key_file,
                                  .tls_ca_file = options.tls_ca_file,
                                  .snapshot_dir = snapshots_.directory(),
                                  .timeout = options.election_timeout,
                                  .clock = options.clock,
                                  .address_cache_file = directory_.path() / "addresses",
                                  .allow_wildcard_bind_fallback = options.listen_address.empty()},
                                 replica_.node_info(), replica_));
  replica_.attach_network(*network_);
  return {};
}

}  // namespace cc::consensus
