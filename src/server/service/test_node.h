// A test fixture with the ServiceContext of one I/O thread, backed by a real state, a single-node log and a user
// directory. The test's thread acts as the I/O thread, so handlers only run inside calls such as run(), run_until() and
// run_until_idle().
#pragma once

#include <any>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <gtest/gtest.h>

#include "base/mutex.h"
#include "base/system/file.h"
#include "server/identity/password_checker.h"
#include "server/service/access/login_queue.h"
#include "server/service/audit/audit_writer.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"
#include "store/state/state.h"

namespace cc::service {

// Like node::StateMachine, but for one I/O thread. It can be paused to simulate a slow disk.
class TestStateMachine final : public consensus::StateMachine {
 public:
  using ChangeCallback = std::function<void(state::ChangeSet, std::optional<state::IdentityData>,
                                            std::optional<state::SchemaSet>, std::optional<NameMappings>)>;

  TestStateMachine(state::State& state, asio::io_context& io) : state_(state), io_(io) {}

  void set_change_callback(ChangeCallback on_changes) {
    const MutexLock lock(mutex_);
    on_changes_ = std::move(on_changes);
  }
  // Until resume(), commits neither reach the view nor are acknowledged.
  void pause() {
    const MutexLock lock(mutex_);
    paused_ = true;
  }
  // Returns true if pause() is holding back at least `min_count` batches.
  bool has_pending_batches(std::size_t min_count = 1) {
    const MutexLock lock(mutex_);
    return pending_batches_.size() >= min_count;
  }
  void resume();

  AppliedPosition last_applied() const override;
  std::string cluster_id() const override { return state_.applied_position().cluster_id; }
  Result<std::string> apply(consensus::Index index, std::string_view command) override;
  Result<> deliver_to_readers(std::move_only_function<void()> on_done) override;
  Result<> commit() override { return state_.commit(); }
  void roll_back() override { state_.roll_back(); }
  Result<std::unique_ptr<Snapshot>> begin_snapshot() override {
    return fail(Code::internal, "the test's node takes no snapshots");
  }
  Result<> restore(const Path&) override { return fail(Code::internal, "the test's node restores nothing"); }

 private:
  state::State& state_;
  asio::io_context& io_;
  Mutex mutex_;
  ChangeCallback on_changes_ GUARDED_BY(mutex_);  // set once
  bool paused_ GUARDED_BY(mutex_) = false;
  std::vector<std::move_only_function<void()>> pending_batches_ GUARDED_BY(mutex_);
};

// Simulates the Raft cluster, which is a single node by default. Use it only on the I/O thread.
class FakeRaftCluster final : public RaftCluster {
 public:
  explicit FakeRaftCluster(consensus::Log& log) : delegate_(make_raft_cluster(log)) {}

  bool leaderless = false;                              // reads may be stale, and barriers fail
  bool lease_expired = false;                           // reads may be stale, but there is a leader
  bool multi_node = false;                              // other nodes may have acknowledged more than this node has
  std::function<void(consensus::Status&)> status_hook;  // changes the result of status()
  bool hold_barriers = false;                           // barriers then wait in `held_barriers`
  std::vector<consensus::Log::DoneCallback> held_barriers;
  std::vector<consensus::MembershipChange> membership_changes;  // requested changes
  std::function<Result<>(const consensus::MembershipChange&)> on_membership_change = [](const auto&) {
    return Result<>();
  };
  // Responds on behalf of the other nodes. May be called on any thread.
  std::function<Result<std::string>(const consensus::PeerQuery&)> peer_handler = [](const auto&) {
    return fail(Code::unavailable, "no answer");
  };

  bool is_local_node_stale() const noexcept override {
    return leaderless || lease_expired || delegate_->is_local_node_stale();
  }
  bool is_single_node() const noexcept override { return !multi_node && delegate_->is_single_node(); }
  consensus::Status status() const override;
  void read_barrier(consensus::Log::Timeout timeout, consensus::Log::DoneCallback on_done) override;
  void change_membership(consensus::MembershipChange change, consensus::Log::Timeout timeout,
                         consensus::Log::DoneCallback on_done) override;
  void query_peer(consensus::PeerQuery request, consensus::Log::Timeout,
                  consensus::Log::ResponseCallback on_response) override {
    on_response(peer_handler(request));
  }

 private:
  std::unique_ptr<RaftCluster> delegate_;
};

class TestNode {
 public:
  TestNode();

  ~TestNode();

  ServiceContext& services() { return *services_; }
  ManualClock& clock() { return clock_; }
  view::ConfigView& view() { return view_; }
  TestStateMachine& state_machine() { return *state_machine_; }
  FakeRaftCluster& cluster() { return *cluster_; }
  const state::Queries& queries() { return *queries_; }

  // Runs the I/O thread until `done`; fails the test after a time limit.
  void run_until(const std::function<bool()>& done);
  // Runs everything that is ready without waiting for another thread.
  void run_until_idle();

  template <class T>
  T run(Task<T> task) {
    return start(std::move(task))->wait_for_result();
  }

  // A task that runs while the test continues.
  class TaskHandleBase {
   public:
    explicit TaskHandleBase(TestNode& node) : node_(node) {}
    bool done() const { return done_; }
    void cancel() { signal_.emit(asio::cancellation_type::terminal); }
    bool has_exception() const { return exception_ != nullptr; }

   protected:
    friend class TestNode;
    void wait();  // rethrows the exception of the task
    TestNode& node_;
    asio::cancellation_signal signal_;
    std::exception_ptr exception_;
    bool done_ = false;
  };
  template <class T>
  class TaskHandle : public TaskHandleBase {
   public:
    using TaskHandleBase::TaskHandleBase;
    T wait_for_result() {
      wait();
      return *std::move(value_);
    }

   private:
    friend class TestNode;
    static Task<> store_result(std::shared_ptr<TaskHandle> handle, Task<T> task) {
      handle->value_ = co_await std::move(task);
    }
    std::optional<T> value_;
  };
  template <class T>
  std::shared_ptr<TaskHandle<T>> start(Task<T> task) {
    auto handle = std::make_shared<TaskHandle<T>>(*this);
    spawn(handle, TaskHandle<T>::store_result(handle, std::move(task)));
    return handle;
  }

  // Proposes `command` as the system. Throws if that fails.
  log::Outcome must_propose(log::Command command);

  RequestContext system_context();

  void create_teams(const std::vector<std::string>& names);
  void create_user(const std::string& name, const std::vector<Grant>& grants);
  void change_grant(const std::string& name, const Grant& grant, bool revoke = false);
  // Returns the value of an Authorization header for the user.
  std::string make_bearer_token(const std::string& name, std::chrono::milliseconds ttl = std::chrono::hours(1));
  const std::string& last_token_id() const { return last_token_id_; }

  // Returns a context with a session and a new request ID. Throws if authentication fails.
  RequestContext make_context(const std::string& authorization);
  RequestContext admin_context() { return make_context(make_bearer_token("admin")); }
  RequestContext anonymous_context() { return make_context(""); }

  // Flushes the audit log and returns its records, latest first.
  std::vector<AuditRecord> audit_records(const AuditFilter& filter = {});

 private:
  void spawn(std::shared_ptr<TaskHandleBase> handle, Task<> task);

  RequestContext make_caller_context(identity::CallerPtr caller);

  TempDirectory directory_;
  ManualClock clock_;
  ResponseCache response_cache_{8u << 20};
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_guard_{io_.get_executor()};
  WorkerPools workers_;
  view::ConfigView view_;
  identity::LoginLockout lockout_{clock_};
  identity::PasswordChecker password_checker_{lockout_, clock_};
  LoginQueue login_queue_{lockout_, workers_.pool(WorkKind::password_hash).get_executor(),
                          WorkerPools::kPasswordHashThreads};
  std::unique_ptr<state::State> state_;
  std::unique_ptr<TestStateMachine> state_machine_;
  std::unique_ptr<consensus::Log> log_;
  std::unique_ptr<state::Queries> queries_;
  std::unique_ptr<AuditWriter> audit_;
  std::optional<ServiceContext> services_;
  FakeRaftCluster* cluster_ = nullptr;  // owned by the context
  std::string last_token_id_;
  std::deque<std::any> secret_accesses_;  // one for each RequestContext
};

}  // namespace cc::service
