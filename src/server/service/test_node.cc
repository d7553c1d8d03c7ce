#include "server/service/test_node.h"

#include <atomic>
#include <stdexcept>
#include <thread>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>

#include "base/crypto/crypto.h"
#include "base/crypto/signature.h"
#include "base/log.h"
#include "server/identity/token.h"
#include "server/service/access/load_user_directory.h"
#include "server/service/propose.h"

namespace cc::service {
namespace {

constexpr auto kSecret = "a secret that is long enough for tests";
constexpr auto kCluster = "test";

identity::Policy test_policy() {
  return {.token_keys = {public_key_of_secret(kSecret)}, .shared_application = "application"};
}

}  // namespace

TestMachine::Applied TestMachine::applied() const {
  const auto at = state_.position();
  return {.index = at.applied, .crc = at.applied_crc};
}

Result<std::string> TestMachine::apply(consensus::Index index, std::string_view command) {
  return state_.apply(index, command);
}

Result<> TestMachine::deliver(std::move_only_function<void()> then) {
  state::Changes changes = state_.take_changes();
  std::optional<state::Identity> identity;
  if (changes.identity) {
    TRY(identity, state_.identity());
  }
  std::optional<state::Schemas> schemas;
  if (changes.schemas) {
    TRY(schemas, state_.schemas());
  }
  std::optional<NameMappings> mappings;
  if (changes.mappings) {
    TRY(mappings, state_.mappings());
  }
  const std::lock_guard lock(mutex_);
  if (!on_changes_) {
    if (then) then();
    return {};
  }
  std::move_only_function<void()> message = [this, changes = std::move(changes), identity = std::move(identity),
                                             schemas = std::move(schemas), mappings = std::move(mappings),
                                             then = std::move(then)]() mutable {
    on_changes_(std::move(changes), std::move(identity), std::move(schemas), std::move(mappings));
    if (then) then();
  };
  if (held_) {
    waiting_.push_back(std::move(message));
  } else {
    asio::post(io_, std::move(message));
  }
  return {};
}

void TestMachine::release() {
  const std::lock_guard lock(mutex_);
  held_ = false;
  for (auto& one : waiting_)
    asio::post(io_, std::move(one));
  waiting_.clear();
}

consensus::Status TestGroup::status() const {
  consensus::Status status = own_->status();
  if (without_leader) {
    status.role = consensus::Role::candidate;
    status.leader_id = 0;
    status.stale = true;
  }
  if (pretend) pretend(status);
  return status;
}

void TestGroup::read_barrier(consensus::Log::Timeout timeout, consensus::Log::Then then) {
  if (hold_barriers) {
    barriers.push_back(std::move(then));
  } else if (without_leader) {
    then(fail(Code::unavailable, "there is no leader"));
  } else {
    own_->read_barrier(timeout, std::move(then));
  }
}

void TestGroup::change(consensus::Change change, consensus::Log::Timeout, consensus::Log::Then then) {
  auto done = refuse(change);
  changes.push_back(std::move(change));
  then(std::move(done));
}

TestNode::TestNode() {
  set_log_level(LogLevel::warn);
  state_ = state::State::open(directory_.path() / "state.db", {.known_version = state::kTestVersion}).value();
  machine_ = std::make_unique<TestMachine>(*state_, io_);
  log_ = consensus::Log::open({.directory = directory_.path() / "raft", .min_free_disk = 0}, *machine_).value();
  queries_ = std::make_unique<state::Queries>(directory_.path() / "state.db", Workers::kQueries + Workers::kScans,
                                              [this](auto timeout) { return log_->flush(timeout); });
  audit_ = std::make_unique<AuditWriter>(directory_.path() / "audit", *log_, clock_,
                                         AuditLimits{.every = std::chrono::milliseconds(1)});
  context_.emplace(Context{{.jwt_secret = kSecret},
                           {.clock = clock_,
                            .log = *log_,
                            .queries = *queries_,
                            .workers = workers_,
                            .answer_cache = answer_cache_,
                            .lockout = lockout_,
                            .passwords = passwords_,
                            .logins = logins_,
                            .audit = *audit_},
                           io_,
                           view_,
                           make_user_directory({}, test_policy())});
  context_->cluster_id = kCluster;
  auto group = std::make_unique<TestGroup>(*log_);
  group_ = group.get();
  context_->group = std::move(group);
  machine_->go_live([this](state::Changes changes, std::optional<state::Identity> identity,
                           std::optional<state::Schemas> schemas, std::optional<NameMappings> mappings) {
    if (mappings) replace_mappings(*context_, std::make_shared<const NameMappings>(*std::move(mappings)));
    if (schemas) context_->schemas = std::make_shared<const state::Schemas>(*std::move(schemas));
    if (identity) {
      replace_directory(*context_,
                        make_user_directory(*std::move(identity), context_->directory->policy(), context_->directory));
    } else if (!changes.revoked_tokens.empty()) {
      revoke_tokens(*context_, make_revoked(changes.revoked_tokens));
    }
    context_->version = changes.version;
    for (const std::string& user : changes.unlocked_users)
      lockout_.unlock(user);
    view_.update(view::pack(changes.events), changes.revision);
  });
  log::Command command;
  auto& what = *command.mutable_initialize_cluster();
  what.set_cluster_id(kCluster);
  what.set_version(state::kNewestVersion);
  what.add_environments("dev");
  what.add_environments("prod");
  what.set_admin_name("admin");
  what.set_admin_password_hash("none");
  must(std::move(command));
}

TestNode::~TestNode() {
  machine_->release();
  stop_waiting(*context_);
  settle();
  workers_.join();
  // The receiver must exist as long as the log may respond.
  auto ended = std::make_shared<std::atomic<bool>>(false);
  std::thread end([this, ended] {
    audit_.reset();
    log_.reset();
    *ended = true;
    asio::post(io_, [] {});
  });
  while (!*ended)
    io_.run_one_for(std::chrono::milliseconds(10));
  end.join();
  settle();
}

void TestNode::until(const std::function<bool()>& done) {
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!done()) {
    if (std::chrono::steady_clock::now() > give_up) throw std::runtime_error("what the test waits for does not come");
    io_.run_one_for(std::chrono::milliseconds(50));
  }
}

void TestNode::settle() {
  while (io_.poll() > 0) {
  }
}

log::Outcome TestNode::must(log::Command command) {
  auto outcome = run(propose(*context_, system(), std::move(command)));
  if (!outcome) throw std::runtime_error(outcome.error().message);
  return *std::move(outcome);
}

Call TestNode::system() {
  return call_of(std::make_shared<const identity::Caller>(
      identity::Caller{.kind = identity::Caller::Kind::system, .name = "system"}));
}

void TestNode::teams(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    log::Command put;
    put.mutable_put_team()->set_name(name);
    must(std::move(put));
  }
}

void TestNode::user(const std::string& name, const std::vector<Grant>& grants) {
  log::Command put;
  put.mutable_put_user()->set_name(name);
  put.mutable_put_user()->set_password_hash("none");
  must(std::move(put));
  for (const Grant& one : grants)
    grant(name, one);
}

void TestNode::grant(const std::string& name, const Grant& grant, bool revoke) {
  log::Command command;
  auto& change = *command.mutable_change_grant();
  change.set_user(name);
  change.set_role(std::string(to_string(grant.role)));
  change.mutable_scope()->set_environment(grant.scope.environment);
  change.mutable_scope()->set_application(grant.scope.application);
  change.mutable_scope()->set_team(grant.scope.team);
  change.set_revoke(revoke);
  must(std::move(command));
}

std::string TestNode::token(const std::string& name, std::chrono::milliseconds lives) {
  last_token_ = random_id();
  const User* user = context_->directory->find_user(name);
  return "Bearer " + identity::issue_token({.user = name,
                                            .token_id = last_token_,
                                            .epoch = user != nullptr ? user->token_epoch : 0,
                                            .issued = clock_.wall(),
                                            .expires = clock_.wall() + lives},
                                           kSecret);
}

Call TestNode::as(const std::string& authorization) {
  auto session = context_->sessions.open(context_->directory, authorization, "10.0.0.1", clock_.wall());
  if (!session) throw std::runtime_error(session.error().message);
  Call call = call_of((*session)->caller(context_->directory, clock_.wall()).value());
  call.session = *session;
  return call;
}

std::vector<AuditRecord> TestNode::audited(const AuditFilter& filter) {
  std::atomic<bool> flushed = false;
  std::thread flushing([&] {
    audit_->flush();
    flushed = true;
  });
  until([&] { return flushed.load(); });
  flushing.join();
  return queries_->audit(filter, {.limit = 1000}).value().items;
}

Call TestNode::call_of(identity::CallerPtr caller) {
  const Mono deadline = clock_.now() + std::chrono::seconds(30);
  return {.caller = std::move(caller),
          .address = "10.0.0.1",
          .request_id = random_id(),
          .deadline = deadline,
          .session = nullptr,
          .idempotency_key = random_id(),
          .current = Current(*context_, deadline),
          .note = &notes_.emplace_back()};
}

void TestNode::Spawned::wait() {
  node_.until([this] { return ended_; });
  if (exception_) std::rethrow_exception(exception_);
}

void TestNode::spawn(std::shared_ptr<Spawned> spawned, Task<> task) {
  auto slot = spawned->signal_.slot();
  asio::co_spawn(
      io_, std::move(task),
      asio::bind_cancellation_slot(slot, [spawned = std::move(spawned)](const std::exception_ptr& exception) {
        spawned->exception_ = exception;
        spawned->ended_ = true;
      }));
  settle();
}

}  // namespace cc::service
