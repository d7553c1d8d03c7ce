// For tests: the Context of one I/O thread on a real state, a real log of one node, and a real directory. The test's
// own thread is the I/O thread: it only runs inside run(), until() and settle().
#pragma once

#include <any>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <gtest/gtest.h>

#include "base/system/file.h"
#include "server/identity/password_checker.h"
#include "server/service/access/login_queue.h"
#include "server/service/cluster/audit_writer.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"
#include "store/state/state.h"

namespace cc::service {

// Like node::StateMachine, for one I/O thread. It can also be held to simulate a slow disk.
class TestMachine final : public consensus::StateMachine {
 public:
  using OnChanges = std::function<void(state::Changes, std::optional<state::Identity>, std::optional<state::Schemas>,
                                       std::optional<NameMappings>)>;

  TestMachine(state::State& state, asio::io_context& io) : state_(state), io_(io) {}

  void go_live(OnChanges on_changes) {
    const std::lock_guard lock(mutex_);
    on_changes_ = std::move(on_changes);
  }
  // While held, delivered commits are neither applied nor answered.
  void hold() {
    const std::lock_guard lock(mutex_);
    held_ = true;
  }
  // Whether this many batches are held.
  bool holds(std::size_t batches = 1) {
    const std::lock_guard lock(mutex_);
    return waiting_.size() >= batches;
  }
  void release();

  Applied applied() const override;
  std::string group() const override { return state_.position().cluster_id; }
  Result<std::string> apply(consensus::Index index, std::string_view command) override;
  Result<> deliver(std::move_only_function<void()> then) override;
  Result<> commit() override { return state_.commit(); }
  void roll_back() override { state_.roll_back(); }
  Result<std::unique_ptr<Snapshot>> begin_snapshot() override {
    return fail(Code::internal, "the test's node takes no snapshots");
  }
  Result<> restore(const Path&) override { return fail(Code::internal, "the test's node restores nothing"); }

 private:
  state::State& state_;
  asio::io_context& io_;
  std::mutex mutex_;
  OnChanges on_changes_;                                  // guarded by mutex_; set once
  bool held_ = false;                                     // guarded by mutex_
  std::vector<std::move_only_function<void()>> waiting_;  // guarded by mutex_
};

// The Raft group of the node: a single node by default. Only for the I/O thread.
class TestGroup final : public RaftGroup {
 public:
  explicit TestGroup(consensus::Log& log) : own_(group_of(log)) {}

  bool without_leader = false;                      // reads may be stale, and barriers fail
  bool without_lease = false;                       // reads may be stale, but there is a leader
  bool of_several = false;                          // other nodes may have acknowledged more than this node has
  std::function<void(consensus::Status&)> pretend;  // changes the result of status()
  bool hold_barriers = false;                       // barriers then wait in `barriers`
  std::vector<consensus::Log::Then> barriers;
  std::vector<consensus::Change> changes;  // requested changes
  std::function<Result<>(const consensus::Change&)> refuse = [](const auto&) { return Result<>(); };
  // Answers for the other nodes; called on any thread.
  std::function<Result<std::string>(const consensus::PeerQuestion&)> others = [](const auto&) {
    return fail(Code::unavailable, "no answer");
  };

  bool stale() const noexcept override { return without_leader || without_lease || own_->stale(); }
  bool alone() const noexcept override { return !of_several && own_->alone(); }
  consensus::Status status() const override;
  void read_barrier(consensus::Log::Timeout timeout, consensus::Log::Then then) override;
  void change(consensus::Change change, consensus::Log::Timeout timeout, consensus::Log::Then then) override;
  void call(consensus::PeerQuestion question, consensus::Log::Timeout, consensus::Log::Answer answer) override {
    answer(others(question));
  }

 private:
  std::unique_ptr<RaftGroup> own_;
};

class TestNode {
 public:
  TestNode();

  ~TestNode();

  Context& context() { return *context_; }
  ManualClock& clock() { return clock_; }
  view::View& view() { return view_; }
  TestMachine& machine() { return *machine_; }
  TestGroup& group() { return *group_; }
  const state::Queries& queries() { return *queries_; }

  // Runs the I/O thread until `done`; fails the test after a time limit.
  void until(const std::function<bool()>& done);
  // Runs everything that is ready without waiting for another thread.
  void settle();

  template <class T>
  T run(Task<T> task) {
    return start(std::move(task))->value();
  }

  // A task that runs while the test continues.
  class Spawned {
   public:
    explicit Spawned(TestNode& node) : node_(node) {}
    bool done() const { return ended_; }
    void cancel() { signal_.emit(asio::cancellation_type::terminal); }
    bool broken_off() const { return exception_ != nullptr; }

   protected:
    friend class TestNode;
    void wait();  // rethrows the exception of the task
    TestNode& node_;
    asio::cancellation_signal signal_;
    std::exception_ptr exception_;
    bool ended_ = false;
  };
  template <class T>
  class Running : public Spawned {
   public:
    using Spawned::Spawned;
    T value() {
      wait();
      return *std::move(value_);
    }

   private:
    friend class TestNode;
    static Task<> keep(std::shared_ptr<Running> running, Task<T> task) { running->value_ = co_await std::move(task); }
    std::optional<T> value_;
  };
  template <class T>
  std::shared_ptr<Running<T>> start(Task<T> task) {
    auto running = std::make_shared<Running<T>>(*this);
    spawn(running, Running<T>::keep(running, std::move(task)));
    return running;
  }

  // Proposes as the system and must succeed.
  log::Outcome must(log::Command command);

  Call system();

  // Creates the teams.
  void teams(const std::vector<std::string>& names);
  // Creates the user.
  void user(const std::string& name, const std::vector<Grant>& grants);
  void grant(const std::string& name, const Grant& grant, bool revoke = false);
  // The value of an Authorization header.
  std::string token(const std::string& name, std::chrono::milliseconds lives = std::chrono::hours(1));
  const std::string& last_token_id() const { return last_token_; }

  // A call by a user, with a session, under a new request ID.
  Call as(const std::string& authorization);
  Call admin() { return as(token("admin")); }
  Call nobody() { return as(""); }

  // The records of the audit log, newest first.
  std::vector<AuditRecord> audited(const AuditFilter& filter = {});

 private:
  void spawn(std::shared_ptr<Spawned> spawned, Task<> task);

  Call call_of(identity::CallerPtr caller);

  TempDirectory directory_;
  ManualClock clock_;
  AnswerCache answer_cache_{8u << 20};
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_{io_.get_executor()};
  Workers workers_;
  view::View view_;
  identity::Lockout lockout_{clock_};
  identity::PasswordChecker passwords_{lockout_, clock_};
  LoginQueue logins_{lockout_, workers_.of(Work::password).get_executor(), Workers::kPasswords};
  std::unique_ptr<state::State> state_;
  std::unique_ptr<TestMachine> machine_;
  std::unique_ptr<consensus::Log> log_;
  std::unique_ptr<state::Queries> queries_;
  std::unique_ptr<AuditWriter> audit_;
  std::optional<Context> context_;
  TestGroup* group_ = nullptr;  // owned by the context
  std::string last_token_;
  std::deque<std::any> notes_;  // of the calls
};

}  // namespace cc::service
