#include "server/service/test_node.h"

#include <atomic>
#include <stdexcept>
#include <thread>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>

#include "base/crypto/crypto.h"
#include "base/crypto/signature.h"
#include "base/log.h"
#include "base/mutex.h"
#include "server/identity/token.h"
#include "server/service/access/user_directory_builder.h"
#include "server/service/propose.h"
#include "store/state/next_release_fixture.h"

namespace cc::service {
namespace {

constexpr auto kSecret = "a secret that is long enough for tests";
constexpr auto kCluster = "test";

identity::AuthPolicy test_policy() {
  return {.token_public_keys = {derive_public_key(kSecret)}, .shared_application = "application"};
}

}  // namespace

TestStateMachine::AppliedPosition TestStateMachine::last_applied() const {
  const auto position = state_.applied_position();
  return {.index = position.applied_index, .command_crc = position.last_command_crc};
}

Result<std::string> TestStateMachine::apply(consensus::Index index, std::string_view command) {
  return state_.apply(index, command);
}

Result<> TestStateMachine::deliver_to_readers(std::move_only_function<void()> on_done) {
  state::ChangeSet changes = state_.take_changes();
  std::optional<state::IdentityData> identity;
  if (changes.identity_changed) {
    TRY(identity, state_.read_identity_data());
  }
  std::optional<state::SchemaSet> schemas;
  if (changes.schemas_changed) {
    TRY(schemas, state_.read_schemas());
  }
  std::optional<NameMappings> mappings;
  if (changes.mappings_changed) {
    TRY(mappings, state_.read_name_mappings());
  }
  const MutexLock lock(mutex_);
  if (!on_changes_) {
    if (on_done) on_done();
    return {};
  }
  // The callback is set only once, so the message calls it without the lock.
  std::move_only_function<void()> message = [on_changes = &on_changes_, changes = std::move(changes),
                                             identity = std::move(identity), schemas = std::move(schemas),
                                             mappings = std::move(mappings), on_done = std::move(on_done)]() mutable {
    (*on_changes)(std::move(changes), std::move(identity), std::move(schemas), std::move(mappings));
    if (on_done) on_done();
  };
  if (paused_) {
    pending_batches_.push_back(std::move(message));
  } else {
    asio::post(io_, std::move(message));
  }
  return {};
}

void TestStateMachine::resume() {
  const MutexLock lock(mutex_);
  paused_ = false;
  for (auto& item : pending_batches_)
    asio::post(io_, std::move(item));
  pending_batches_.clear();
}

consensus::Status FakeRaftCluster::status() const {
  consensus::Status status = delegate_->status();
  if (leaderless) {
    status.role = consensus::Role::candidate;
    status.leader_id = 0;
    status.stale = true;
  }
  if (status_hook) status_hook(status);
  return status;
}

void FakeRaftCluster::read_barrier(consensus::Log::Timeout timeout, consensus::Log::DoneCallback on_done) {
  if (hold_barriers) {
    held_barriers.push_back(std::move(on_done));
  } else if (leaderless) {
    on_done(fail(Code::unavailable, "there is no leader"));
  } else {
    delegate_->read_barrier(timeout, std::move(on_done));
  }
}

void FakeRaftCluster::change_membership(consensus::MembershipChange change, consensus::Log::Timeout,
                                        consensus::Log::DoneCallback on_done) {
  auto done = on_membership_change(change);
  membership_changes.push_back(std::move(change));
  on_done(std::move(done));
}

TestNode::TestNode() {
  set_log_level(LogLevel::warn);
  state_ = state::State::open(directory_.path() / "state.db",
                              {.supported_command_version = state::kUpgradeTestCommandVersion})
               .value();
  state_machine_ = std::make_unique<TestStateMachine>(*state_, io_);
  log_ = consensus::Log::open({.directory = directory_.path() / "raft", .min_free_bytes = 0}, *state_machine_).value();
  queries_ = std::make_unique<state::Queries>(directory_.path() / "state.db", WorkerPools::thread_count(),
                                              [this](auto timeout) { return log_->flush(timeout); });
  audit_ = std::make_unique<AuditWriter>(directory_.path() / "audit", *log_, clock_,
                                         AuditLimits{.flush_interval = std::chrono::milliseconds(1)});
  services_.emplace(ServiceContext{{.jwt_secret = kSecret},
                                   {.clock = clock_,
                                    .log = *log_,
                                    .queries = *queries_,
                                    .workers = workers_,
                                    .response_cache = response_cache_,
                                    .lockout = lockout_,
                                    .password_checker = password_checker_,
                                    .login_queue = login_queue_,
                                    .audit_writer = *audit_},
                                   io_,
                                   view_,
                                   make_user_directory({}, test_policy())});
  services_->cluster_id = kCluster;
  auto cluster = std::make_unique<FakeRaftCluster>(*log_);
  cluster_ = cluster.get();
  services_->raft_cluster = std::move(cluster);
  state_machine_->set_change_callback([this](state::ChangeSet changes, std::optional<state::IdentityData> identity,
                                             std::optional<state::SchemaSet> schemas,
                                             std::optional<NameMappings> mappings) {
    if (mappings) replace_mappings_if_changed(*services_, std::make_shared<const NameMappings>(*std::move(mappings)));
    if (schemas) services_->schemas = std::make_shared<const state::SchemaSet>(*std::move(schemas));
    if (identity) {
      replace_user_directory(*services_,
                             make_user_directory(*std::move(identity), services_->user_directory->auth_policy(),
                                                 services_->user_directory));
    } else if (!changes.revoked_tokens.empty()) {
      revoke_tokens(*services_, to_revoked_tokens(changes.revoked_tokens));
    }
    services_->command_version = changes.command_version;
    for (const std::string& user : changes.unlocked_users)
      lockout_.unlock(user);
    view_.update(view::pack_releases(changes.events), changes.revision);
  });
  log::Command command;
  auto& init = *command.mutable_initialize_cluster();
  init.set_cluster_id(kCluster);
  init.set_version(state::kLatestCommandVersion);
  init.add_environments("dev");
  init.add_environments("prod");
  init.set_admin_name("admin");
  init.set_admin_password_hash("none");
  must_propose(std::move(command));
}

TestNode::~TestNode() {
  state_machine_->resume();
  cancel_waiting_requests(*services_);
  run_until_idle();
  workers_.join();
  // The receiver must exist as long as the log may respond.
  auto stopped = std::make_shared<std::atomic<bool>>(false);
  std::thread stopper([this, stopped] {
    audit_.reset();
    log_.reset();
    *stopped = true;
    asio::post(io_, [] {});
  });
  while (!*stopped)
    io_.run_one_for(std::chrono::milliseconds(10));
  stopper.join();
  run_until_idle();
}

void TestNode::run_until(const std::function<bool()>& done) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!done()) {
    if (std::chrono::steady_clock::now() > deadline) throw std::runtime_error("what the test waits for does not come");
    io_.run_one_for(std::chrono::milliseconds(50));
  }
}

void TestNode::run_until_idle() {
  while (io_.poll() > 0) {
  }
}

log::Outcome TestNode::must_propose(log::Command command) {
  auto outcome = run(propose(*services_, system_context(), std::move(command)));
  if (!outcome) throw std::runtime_error(outcome.error().message);
  return *std::move(outcome);
}

RequestContext TestNode::system_context() {
  return make_caller_context(std::make_shared<const identity::Caller>(
      identity::Caller{.kind = identity::Caller::Kind::system, .name = "system"}));
}

void TestNode::create_teams(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    log::Command put;
    put.mutable_put_team()->set_name(name);
    must_propose(std::move(put));
  }
}

void TestNode::create_user(const std::string& name, const std::vector<Grant>& grants) {
  log::Command put;
  put.mutable_put_user()->set_name(name);
  put.mutable_put_user()->set_password_hash("none");
  must_propose(std::move(put));
  for (const Grant& item : grants)
    change_grant(name, item);
}

void TestNode::change_grant(const std::string& name, const Grant& grant, bool revoke) {
  log::Command command;
  auto& change = *command.mutable_change_grant();
  change.set_user(name);
  change.set_role(std::string(to_string(grant.role)));
  change.mutable_scope()->set_environment(grant.scope.environment);
  change.mutable_scope()->set_application(grant.scope.application);
  change.mutable_scope()->set_team(grant.scope.team);
  change.set_revoke(revoke);
  must_propose(std::move(command));
}

std::string TestNode::make_bearer_token(const std::string& name, std::chrono::milliseconds ttl) {
  last_token_id_ = random_id();
  const User* user = services_->user_directory->find_user(name);
  return "Bearer " + identity::issue_token({.user = name,
                                            .token_id = last_token_id_,
                                            .token_epoch = user != nullptr ? user->token_epoch : 0,
                                            .issued_at = clock_.wall_time(),
                                            .expires_at = clock_.wall_time() + ttl},
                                           kSecret);
}

RequestContext TestNode::make_context(const std::string& authorization) {
  auto session =
      services_->sessions.get_or_create(services_->user_directory, authorization, "10.0.0.1", clock_.wall_time());
  if (!session) throw std::runtime_error(session.error().message);
  RequestContext ctx =
      make_caller_context((*session)->resolve_caller(services_->user_directory, clock_.wall_time()).value());
  ctx.session = *session;
  return ctx;
}

std::vector<AuditRecord> TestNode::audit_records(const AuditFilter& filter) {
  std::atomic<bool> flushed = false;
  std::thread flushing([&] {
    audit_->flush();
    flushed = true;
  });
  run_until([&] { return flushed.load(); });
  flushing.join();
  return queries_->list_audit_records(filter, {.limit = 1000}).value().items;
}

RequestContext TestNode::make_caller_context(identity::CallerPtr caller) {
  const SteadyTime deadline = clock_.now() + std::chrono::seconds(30);
  return {.caller = std::move(caller),
          .client_ip = "10.0.0.1",
          .request_id = random_id(),
          .deadline = deadline,
          .session = nullptr,
          .idempotency_key = random_id(),
          .freshness = FreshnessProof(*services_, deadline),
          .secret_accesses = &secret_accesses_.emplace_back()};
}

void TestNode::TaskHandleBase::wait() {
  node_.run_until([this] { return done_; });
  if (exception_) std::rethrow_exception(exception_);
}

void TestNode::spawn(std::shared_ptr<TaskHandleBase> handle, Task<> task) {
  auto slot = handle->signal_.slot();
  asio::co_spawn(io_, std::move(task),
                 asio::bind_cancellation_slot(slot, [handle = std::move(handle)](const std::exception_ptr& exception) {
                   handle->exception_ = exception;
                   handle->done_ = true;
                 }));
  run_until_idle();
}

}  // namespace cc::service
