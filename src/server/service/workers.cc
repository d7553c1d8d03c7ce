#include "server/service/workers.h"

#include <algorithm>
#include <future>
#include <optional>

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/packaged_task.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/system/system_error.hpp>

#include "base/system/resources.h"
#include "base/system/thread_priority.h"

namespace cc::service {
namespace {

// One user can act as several owners: with a login, with the keys of an application, and without a login.
constexpr std::size_t kReadersForOthers = 4;

std::size_t threads_for(Work kind) {
  // Half of the cores stay free for the I/O threads while one owner is busy.
  static const std::size_t kReads = std::max(parallel_threads() / 2, 2u) - 1 + kReadersForOthers;
  switch (kind) {
    case Work::query:
      return Workers::kQueries;
    case Work::scan:
      return Workers::kScans;
    case Work::password:
      return Workers::kPasswords;
    case Work::archive_query:
      return Workers::kArchiveQueries;
    case Work::ldap:
      return Workers::kLdapLogins;
    case Work::survey:
      return 4;
    case Work::read:
      return kReads;
    case Work::parse:
    case Work::sso:
    case Work::outgoing:
    case Work::check:
      break;
  }
  return 2;
}

std::size_t threads_for_one_owner(Work kind) {
  return threads_for(kind) - (kind == Work::read ? kReadersForOthers : 1);
}

bool needs_processor(Work kind) {
  return kind == Work::parse || kind == Work::check || kind == Work::read;
}

// A thread cannot get its priority back, so each worker has a second one. It lasts: Linux would give a new thread for
// each job the processor before an I/O thread that has just used it.
void run_at_low_priority(const std::function<void()>& work) {
  thread_local std::optional<asio::thread_pool> second;
  try {
    if (!second) asio::post(second.emplace(1), set_background_priority);
  } catch (const boost::system::system_error&) {
    return work();
  }
  asio::post(*second, std::packaged_task<void()>(work)).get();
}

}  // namespace

struct Workers::Job {
  ShareKey key;
  bool has_waited = false;
  const std::function<void()>* work = nullptr;       // valid until the request is resumed
  std::move_only_function<void()> resume;            // guarded by mutex_; null when it was taken
  std::optional<std::list<JobPtr>::iterator> place;  // in Share::waiting; guarded by mutex_
};

Workers::Workers() {
  for (std::size_t i = 0; i < kKindsOfWork; ++i)
    threads_[i] = std::make_unique<asio::thread_pool>(threads_for(static_cast<Work>(i)));
}

Task<> Workers::run(Work kind, identity::Owner owner, std::function<void()> work, std::stop_token stop,
                    bool has_waited) {
  const auto job = std::make_shared<Job>();
  job->key = ShareKey(kind, std::move(owner));
  job->has_waited = has_waited;
  job->work = &work;
  std::optional<std::stop_callback<std::function<void()>>> on_stop;
  // The handler `resume` owns the frame of this coroutine, so the references stay valid.
  co_await asio::async_initiate<const asio::use_awaitable_t<>, void()>(
      [&](auto resume) {
        job->resume = [resume = std::move(resume)]() mutable {
          const auto home = asio::get_associated_executor(resume);
          asio::post(home, [resume = std::move(resume)]() mutable { std::move(resume)(); });
        };
        admit(job);
        on_stop.emplace(stop, [&] {
          if (auto taken = take(*job)) taken();
        });
      },
      asio::use_awaitable);
}

void Workers::admit(const JobPtr& job) {
  {
    const std::lock_guard lock(mutex_);
    Share& share = shares_[job->key];
    if (share.in_pool == threads_for_one_owner(job->key.first)) {
      job->has_waited = true;
      job->place = share.waiting.insert(share.waiting.end(), job);
      return;
    }
    ++share.in_pool;
  }
  start(job);
}

void Workers::start(JobPtr job) {
  asio::thread_pool& threads = of(job->key.first);
  asio::post(threads, [this, job = std::move(job)] {
    auto resume = take(*job);
    if (resume && (job->key.first == Work::scan || (job->has_waited && needs_processor(job->key.first)))) {
      run_at_low_priority(*job->work);
    } else if (resume) {
      (*job->work)();
    }
    start_next(job->key);  // first: otherwise the next job of this request could find the share still in use
    if (resume) resume();
  });
}

// Returns what resumes the request; null for all but the first call.
std::move_only_function<void()> Workers::take(Job& job) {
  const std::lock_guard lock(mutex_);
  if (const auto place = std::exchange(job.place, std::nullopt)) shares_.at(job.key).waiting.erase(*place);
  return std::exchange(job.resume, nullptr);
}

void Workers::start_next(const ShareKey& key) {
  JobPtr next;
  {
    const std::lock_guard lock(mutex_);
    Share& share = shares_.at(key);
    if (share.waiting.empty()) {
      if (--share.in_pool == 0) shares_.erase(key);
      return;
    }
    next = std::move(share.waiting.front());
    share.waiting.pop_front();
    next->place.reset();
  }
  start(std::move(next));
}

void Workers::join() {
  for (const auto& threads : threads_)
    threads->join();
}

}  // namespace cc::service
