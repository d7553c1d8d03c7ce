#include "server/service/access/login_queue.h"

#include <vector>

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "server/identity/address.h"
#include "server/service/access/errors.h"
#include "server/service/errors.h"

namespace cc::service {
namespace {

constexpr int kMaxLoginsInATurn = 1000;  // without a hash, they take about as long as one hash

}  // namespace

void LoginQueue::add(Login login) {
  std::vector<Login> displaced;
  {
    const std::lock_guard lock(mutex_);
    Line& line = line_of(login);
    resize(line, line.bytes + login.bytes);
    line.logins.push_back(++sequence_);
    waiting_.emplace(sequence_, Waiting{.login = std::move(login), .line = &line});
    while (bytes_ > max_bytes_)
      displaced.push_back(take(by_bytes_.rbegin()->second->logins.back()));
    if (turns_ < threads_ && has_ready()) {
      ++turns_;
      boost::asio::post(workers_, [this] { run_turn(); });
    }
  }
  for (Login& each : displaced)
    each.done(fail(errors::TooManyConcurrentLogins{.seconds = 1}, R"({"retry_after_seconds":1})"));
}

// Each turn is a task of its own, so that other work gets the threads in between.
void LoginQueue::run_turn() {
  expire();
  std::unique_lock lock(mutex_);
  if (!has_ready()) {
    --turns_;
    return;
  }
  known_had_turn_ = ready_new_.empty() || (!ready_known_.empty() && !known_had_turn_);
  auto& ready = known_had_turn_ ? ready_known_ : ready_new_;
  Line& line = *ready.extract(ready.begin()).mapped();
  line.has_turn = true;
  bool hashed = false;
  for (int count = 0; !hashed && count < kMaxLoginsInATurn && !line.logins.empty(); ++count) {
    Login login = take(line.logins.front());
    lock.unlock();
    if (login.deadline.passed()) {
      login.done(fail(errors::ExpiredBeforeStart{}));
    } else {
      hashed = login.check();
      login.done({});
    }
    lock.lock();
  }
  line.has_turn = false;
  line.logins.empty() ? remove(line) : make_ready(line);
  boost::asio::post(workers_, [this] { run_turn(); });
}

// A suspicious line may get no turn for a long time.
void LoginQueue::expire() {
  std::unique_lock lock(mutex_);
  while (!waiting_.empty() && waiting_.begin()->second.login.deadline.passed()) {
    Login login = take(waiting_.begin()->first);
    lock.unlock();
    login.done(fail(errors::ExpiredBeforeStart{}));
    lock.lock();
  }
}

LoginQueue::Line& LoginQueue::line_of(const Login& login) {
  const std::string name = (login.is_known ? "known " : "new ") + identity::network_of(login.address);
  const auto [at, is_new] = lines_.try_emplace(name);
  Line& line = at->second;
  if (!is_new) return line;
  line.name = name;
  line.address = login.address;
  if (!login.is_known) {
    line.wide_network = identity::wide_network_of(login.address);
    ++lines_in_wide_network_[line.wide_network];
  }
  make_ready(line);
  return line;
}

void LoginQueue::make_ready(Line& line) {
  const std::size_t bytes = line.bytes;
  resize(line, 0);  // by_bytes_ has the rank in its keys
  const std::size_t neighbours = line.wide_network.empty() ? 0 : lines_in_wide_network_.at(line.wide_network);
  line.rank = {lockout_.failures_in_network(line.address) + neighbours, ++sequence_};
  ready_like(line).emplace(line.rank, &line);
  resize(line, bytes);
}

void LoginQueue::resize(Line& line, std::size_t bytes) {
  by_bytes_.erase({line.bytes, line.rank});
  bytes_ = bytes_ - line.bytes + bytes;
  line.bytes = bytes;
  if (bytes > 0) by_bytes_.emplace(std::pair(bytes, line.rank), &line);
}

// requires: it is the first or the last of its line.
LoginQueue::Login LoginQueue::take(std::uint64_t number) {
  Waiting taken = std::move(waiting_.extract(number).mapped());
  Line& line = *taken.line;
  line.logins.front() == number ? line.logins.pop_front() : line.logins.pop_back();
  resize(line, line.bytes - taken.login.bytes);
  if (line.logins.empty() && !line.has_turn) remove(line);
  return std::move(taken.login);
}

void LoginQueue::remove(Line& line) {
  ready_like(line).erase(line.rank);
  if (!line.wide_network.empty() && --lines_in_wide_network_.at(line.wide_network) == 0)
    lines_in_wide_network_.erase(line.wide_network);
  lines_.erase(lines_.find(line.name));
}

std::size_t bytes_of_login(std::string_view password) {
  constexpr std::size_t kWithoutPassword = 4u << 10;
  return kWithoutPassword + 2 * password.size();  // the request has it, too
}

Task<Result<>> await_turn(LoginQueue& queue, LoginQueue::Login login) {
  Result<> outcome;
  // The handler `resume` owns the frame of this coroutine, so the references stay valid.
  co_await asio::async_initiate<const asio::use_awaitable_t<>, void()>(
      [&](auto resume) {
        login.done = [&outcome, resume = std::move(resume)](Result<> result) mutable {
          outcome = std::move(result);
          const auto home = asio::get_associated_executor(resume);
          asio::post(home, [resume = std::move(resume)]() mutable { std::move(resume)(); });
        };
        queue.add(std::move(login));
      },
      asio::use_awaitable);
  co_return outcome;
}

}  // namespace cc::service
