#include "server/service/worker_pools.h"

#include <algorithm>
#include <future>
#include <optional>
#include <string_view>
#include <utility>

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/packaged_task.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/system/system_error.hpp>

#include "base/mutex.h"
#include "base/system/resources.h"
#include "base/system/thread_name.h"
#include "base/system/thread_priority.h"

namespace cc::service {
namespace {

// One user can act as several owners: with a login, with the keys of an application, and without a login.
constexpr std::size_t kReservedReadThreads = 4;

struct PoolSpec {
  std::string_view thread_name;
  std::size_t thread_count;
};

PoolSpec pool_spec(WorkKind kind) {
  // Half of the cores stay free for the I/O threads while one owner is busy.
  static const std::size_t kReadThreads = std::max(default_thread_count() / 2, 2u) - 1 + kReservedReadThreads;
  switch (kind) {
    case WorkKind::sql_query:
      return {"cc-sql-query", WorkerPools::kQueryThreads};
    case WorkKind::scan:
      return {"cc-scan", WorkerPools::kScanThreads};
    case WorkKind::parse:
      return {"cc-parse", 2};
    case WorkKind::password_hash:
      return {"cc-password", WorkerPools::kPasswordHashThreads};
    case WorkKind::archive_query:
      return {"cc-archive-sql", WorkerPools::kArchiveQueryThreads};
    case WorkKind::sso:
      return {"cc-sso", 2};
    case WorkKind::outbound_request:
      return {"cc-outbound", 2};
    case WorkKind::fan_out:
      return {"cc-fan-out", 4};
    case WorkKind::validate:
      return {"cc-validate", 2};
    case WorkKind::config_read:
      return {"cc-config-read", kReadThreads};
    case WorkKind::ldap:
      return {"cc-ldap", WorkerPools::kLdapThreads};
    case WorkKind::urgent:
      return {"cc-urgent", 6};
    case WorkKind::urgent_preview:
      return {"cc-urgent-dry", 3};
  }
  std::unreachable();
}

std::size_t max_threads_per_owner(WorkKind kind) {
  // A team has several owners, so two must not be enough to occupy these pools.
  if (kind == WorkKind::urgent || kind == WorkKind::urgent_preview) return pool_spec(kind).thread_count / 3;
  return pool_spec(kind).thread_count - (kind == WorkKind::config_read ? kReservedReadThreads : 1);
}

bool is_cpu_bound(WorkKind kind) {
  return kind == WorkKind::parse || kind == WorkKind::validate || kind == WorkKind::config_read;
}

// A thread cannot raise its priority again, so each worker has a low-priority companion. It is long-lived, because
// Linux would schedule a newly created thread ahead of an I/O thread that has just run.
void run_at_low_priority(const std::function<void()>& work) {
  thread_local std::optional<asio::thread_pool> background;
  try {
    if (!background) {
      asio::post(background.emplace(1), [] {
        set_thread_name("cc-low-priority");
        set_thread_background_priority();
      });
    }
  } catch (const boost::system::system_error&) {
    return work();
  }
  asio::post(*background, std::packaged_task<void()>(work)).get();
}

}  // namespace

struct WorkerPools::Job {
  QueueKey key;
  bool was_queued = false;
  const std::function<void()>* work = nullptr;          // valid until the request is resumed
  std::move_only_function<void()> resume;               // guarded by mutex_; null when it was taken
  std::optional<std::list<JobPtr>::iterator> position;  // in OwnerQueue::waiting_jobs; guarded by mutex_
};

std::size_t WorkerPools::thread_count() {
  std::size_t count = 0;
  for (std::size_t i = 0; i < kWorkKindCount; ++i)
    count += pool_spec(static_cast<WorkKind>(i)).thread_count;
  return count;
}

WorkerPools::WorkerPools() {
  for (std::size_t i = 0; i < kWorkKindCount; ++i) {
    const PoolSpec spec = pool_spec(static_cast<WorkKind>(i));
    pools_[i] = std::make_unique<asio::thread_pool>(spec.thread_count);
    set_pool_thread_names(*pools_[i], spec.thread_count, spec.thread_name);
  }
}

Task<> WorkerPools::run(WorkKind kind, identity::QuotaOwner owner, std::function<void()> work, std::stop_token stop,
                        bool deprioritize) {
  const auto job = std::make_shared<Job>();
  job->key = QueueKey(kind, std::move(owner));
  job->was_queued = deprioritize;
  job->work = &work;
  std::optional<std::stop_callback<std::function<void()>>> on_stop;
  // The handler `resume` owns the frame of this coroutine, so the references stay valid.
  co_await asio::async_initiate<const asio::use_awaitable_t<>, void()>(
      [&](auto resume) {
        job->resume = [resume = std::move(resume)]() mutable {
          const auto executor = asio::get_associated_executor(resume);
          asio::post(executor, [resume = std::move(resume)]() mutable { std::move(resume)(); });
        };
        admit(job);
        on_stop.emplace(stop, [&] {
          if (auto continuation = take_continuation(*job)) continuation();
        });
      },
      asio::use_awaitable);
}

void WorkerPools::admit(const JobPtr& job) {
  {
    const MutexLock lock(mutex_);
    OwnerQueue& queue = queues_[job->key];
    if (queue.running_count == max_threads_per_owner(job->key.first)) {
      job->was_queued = true;
      job->position = queue.waiting_jobs.insert(queue.waiting_jobs.end(), job);
      return;
    }
    ++queue.running_count;
  }
  start(job);
}

void WorkerPools::start(JobPtr job) {
  asio::thread_pool& threads = pool(job->key.first);
  asio::post(threads, [this, job = std::move(job)] {
    auto resume = take_continuation(*job);
    if (resume && (job->key.first == WorkKind::scan || (job->was_queued && is_cpu_bound(job->key.first)))) {
      run_at_low_priority(*job->work);
    } else if (resume) {
      (*job->work)();
    }
    start_next(job->key);  // first: otherwise the next job of this request could find the share still in use
    if (resume) resume();
  });
}

// Returns the function that resumes the request, or null after the first call. This settles the race between the worker
// and cancellation: only the winner resumes, so `work` never runs after the request has moved on.
std::move_only_function<void()> WorkerPools::take_continuation(Job& job) {
  const MutexLock lock(mutex_);
  if (const auto position = std::exchange(job.position, std::nullopt))
    queues_.at(job.key).waiting_jobs.erase(*position);
  return std::exchange(job.resume, nullptr);
}

void WorkerPools::start_next(const QueueKey& key) {
  JobPtr next;
  {
    const MutexLock lock(mutex_);
    OwnerQueue& queue = queues_.at(key);
    if (queue.waiting_jobs.empty()) {
      if (--queue.running_count == 0) queues_.erase(key);
      return;
    }
    next = std::move(queue.waiting_jobs.front());
    queue.waiting_jobs.pop_front();
    next->position.reset();
  }
  start(std::move(next));
}

void WorkerPools::join() {
  for (const auto& threads : pools_)
    threads->join();
}

}  // namespace cc::service
