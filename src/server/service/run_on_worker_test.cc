#include "server/service/run_on_worker.h"

#include <sys/resource.h>

#include <latch>

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/identity/password.h"
#include "server/service/access/login.h"
#include "server/service/access/users.h"
#include "server/service/changes/changes.h"
#include "server/service/cluster/status.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/configs.h"
#include "server/service/history/history.h"
#include "server/service/history/rollback.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

using namespace std::chrono_literals;

class RunOnWorkerTest : public testing::Test {
 protected:
  using Running = std::shared_ptr<TestNode::TaskHandle<Result<int>>>;

  ~RunOnWorkerTest() override {
    if (!released_) release();
  }

  // A job that counts how often it was started.
  auto count() {
    return [this](const Deadline&) -> Result<int> { return ++begun; };
  }
  Running start(WorkKind kind, const RequestContext& by) {
    return node.start(run_on_worker(node.services(), by, kind, count()));
  }

  // Occupies all threads for searches until release(). That takes two callers.
  void occupy_searches() {
    static_assert(WorkerPools::kScanThreads == 2);
    for (const RequestContext* by : {&ctx, &stranger}) {
      occupants.push_back(node.start(run_on_worker(node.services(), *by, WorkKind::scan, [this](const Deadline&) {
        occupied.count_down();
        held.wait();
        return Result<int>(0);
      })));
    }
    occupied.wait();
  }
  void release() {
    released_ = true;
    held.count_down();
    for (const auto& task : occupants)
      static_cast<void>(task->wait_for_result());
  }

  TestNode node;
  RequestContext ctx = node.admin_context(), stranger = node.anonymous_context();
  std::atomic<int> begun = 0;
  std::latch occupied{WorkerPools::kScanThreads}, held{1};
  std::vector<Running> occupants;

 private:
  bool released_ = false;
};

TEST_F(RunOnWorkerTest, ReturnsTheResultOfTheJob) {
  EXPECT_EQ(node.run(run_on_worker(node.services(), ctx, WorkKind::parse, count())).value(), 1);
  const auto failed = node.run(run_on_worker(node.services(), ctx, WorkKind::parse, [](const Deadline&) -> Result<int> {
    return fail(Code::conflict, "no");
  }));
  EXPECT_EQ(failed.error().message, "no");
}

TEST_F(RunOnWorkerTest, ChecksumDoesNotWaitForSearches) {
  occupy_searches();
  EXPECT_TRUE(node.run(read_node_status(node.services(), ctx, {.include_checksum = true})).value().checksum);
}

TEST_F(RunOnWorkerTest, RollbacksAndStopsUseNoOtherQueue) {
  const ConfigAddress address = ConfigAddress::parse("prod/shop/default/a.yaml").value();
  for (const char* content : {"a: 1", "a: 2"}) {
    log::Command command;
    log::PublishConfigs::Item& item = *command.mutable_publish_configs()->add_configs();
    to_proto(address, *item.mutable_address());
    item.set_format("yaml");
    item.set_content(content);
    node.must_propose(command);
  }
  ServiceContext& services = node.services();
  const auto gray =
      node.run(open_change(services, node.admin_context(),
                           {.edits = {{.address = address, .content = "a: 3"}}, .targeting = contract::Targeting{}}));
  ASSERT_TRUE(gray);
  const auto fill = [&](WorkKind kind) {
    services.worker_queue_usage[std::to_underlying(kind)].used_slots = 1'000'000;
  };
  for (WorkKind kind : {WorkKind::sql_query, WorkKind::scan, WorkKind::parse, WorkKind::archive_query,
                        WorkKind::fan_out, WorkKind::validate, WorkKind::config_read})
    fill(kind);

  const contract::RollbackTarget target{.scope = address.to_string(), .release_number = 1};
  EXPECT_FALSE(node.run(preview_rollback(services, ctx, target)).value().rejection);
  node.create_user("reader", {{.role = Role::viewer, .scope = {}}});
  const RequestContext reader = node.make_context(node.make_bearer_token("reader"));
  EXPECT_THAT(node.run(preview_rollback(services, reader, target)).error(), HasReason("worker_queue_full"));

  fill(WorkKind::urgent_preview);
  EXPECT_EQ(node.run(check_change_step(services, gray->number + 1)).error().code, Code::not_found);
  EXPECT_TRUE(node.run(stop_change(services, node.admin_context(), {.number = gray->number})));
  EXPECT_TRUE(node.run(roll_back_configs(services, node.admin_context(), {.target = target})));
  EXPECT_TRUE(node.run(roll_back_config(services, ctx, address, 2, "", {})));
  EXPECT_FALSE(ctx.is_urgent);
}

TEST_F(RunOnWorkerTest, DoesNotStartAJobAfterItsDeadline) {
  occupy_searches();
  const auto late = start(WorkKind::scan, ctx);
  RequestContext patient = ctx;
  patient.deadline = node.clock().now() + 2min;
  const auto in_time = start(WorkKind::scan, patient);
  node.clock().advance(1min);
  release();
  const auto refused = late->wait_for_result();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::timeout);
  EXPECT_THAT(refused.error(), HasReason("expired_before_start"));
  EXPECT_TRUE(in_time->wait_for_result());
  EXPECT_EQ(begun, 1);
}

TEST_F(RunOnWorkerTest, EndsAWaitingRequestAtItsDeadline) {
  occupy_searches();
  RequestContext hurried = ctx, in_pool = node.anonymous_context();
  hurried.deadline = in_pool.deadline = node.clock().now() + 1ms;
  in_pool.client_ip = "192.0.2.99";
  EXPECT_EQ(start(WorkKind::scan, hurried)->wait_for_result().error().code, Code::timeout);
  EXPECT_EQ(start(WorkKind::scan, in_pool)->wait_for_result().error().code, Code::timeout);
  release();
  EXPECT_EQ(start(WorkKind::scan, ctx)->wait_for_result().value(), 1) << "they were never started";
}

TEST_F(RunOnWorkerTest, GivesAllKeysOfAnOwnerOneShare) {
  std::vector<RequestContext> by_keys(2, ctx);
  for (RequestContext& owner_ctx : by_keys) {
    owner_ctx.caller = std::make_shared<const identity::Caller>(
        identity::Caller{.kind = identity::Caller::Kind::access_key,
                         .name = "key:" + std::to_string(occupants.size()),
                         .access_key_quota_owner = identity::QuotaOwner::from_user("ann")});
    occupants.push_back(
        node.start(run_on_worker(node.services(), owner_ctx, WorkKind::parse, [this](const Deadline&) -> Result<int> {
          held.wait();
          return 0;
        })));
  }
  EXPECT_TRUE(start(WorkKind::parse, ctx)->wait_for_result());
  release();
}

TEST_F(RunOnWorkerTest, ReadsForApplicationsWhileSeveralOwnersAreBusy) {
  std::vector<RequestContext> owners(4, ctx);
  for (RequestContext& owner_ctx : owners) {
    owner_ctx.caller = std::make_shared<const identity::Caller>(
        identity::Caller{.kind = identity::Caller::Kind::access_key,
                         .name = "key:1",
                         .access_key_quota_owner = identity::QuotaOwner::from_user(std::to_string(occupants.size()))});
    occupants.push_back(node.start(
        run_on_worker(node.services(), owner_ctx, WorkKind::config_read, [this](const Deadline&) -> Result<int> {
          held.wait();
          return 0;
        })));
  }
  EXPECT_TRUE(start(WorkKind::config_read, ctx)->wait_for_result());
  release();
}

TEST_F(RunOnWorkerTest, RunsTheJobsOfOneRequestAtTheUsualPriority) {
  const auto priority = [](const Deadline&) -> Result<int> { return ::getpriority(PRIO_PROCESS, 0); };
  for (int i = 0; i < 500; ++i)
    ASSERT_EQ(node.start(run_on_worker(node.services(), ctx, WorkKind::parse, priority))->wait_for_result().value(),
              *priority({}));
}

TEST_F(RunOnWorkerTest, DoesNotStartTheJobOfADisconnectedClient) {
  occupy_searches();
  const auto left = start(WorkKind::scan, ctx);
  left->cancel();
  node.run_until_idle();
  release();
  node.run_until([&] { return left->done(); });
  EXPECT_EQ(begun, 0);
}

TEST_F(RunOnWorkerTest, StopsARunningJobWhenItsClientDisconnects) {
  std::latch started(1);
  const auto left =
      node.start(run_on_worker(node.services(), ctx, WorkKind::scan, [&](const Deadline& deadline) -> Result<int> {
        started.count_down();
        while (!deadline.is_expired())
          std::this_thread::yield();
        return 0;
      }));
  started.wait();
  left->cancel();
  node.run_until([&] { return left->done(); });
}

TEST_F(RunOnWorkerTest, StopsARunningJobAtItsDeadline) {
  std::latch started(1);
  const auto late =
      node.start(run_on_worker(node.services(), ctx, WorkKind::scan, [&](const Deadline& deadline) -> Result<int> {
        started.count_down();
        while (!deadline.is_expired())
          std::this_thread::yield();
        return 7;
      }));
  started.wait();
  node.clock().advance(1min);
  EXPECT_EQ(late->wait_for_result().value(), 7);
}

TEST_F(RunOnWorkerTest, StopsASlowSearch) {
  for (int i = 0; i < 200; ++i) {  // longer than SQLite runs between two checks of the time limit
    ASSERT_TRUE(
        node.run(publish_config(node.services(), node.admin_context(),
                                {.address = ConfigAddress::parse("dev/shop/default/" + std::to_string(i)).value(),
                                 .source = NewContent{"x", ConfigFormat::text}})));
  }
  const auto slow = node.run(query_state(node.services(), ctx, WorkKind::scan, [&](const state::Queries& queries) {
    const auto visible = [&](const ConfigAddress&) {
      node.clock().advance(1s);
      return false;
    };
    return queries.list_configs({}, {}, visible);
  }));
  ASSERT_FALSE(slow);
  EXPECT_EQ(slow.error().code, Code::timeout);
  EXPECT_TRUE(node.run(list_configs(node.services(), node.admin_context(), {}, {}))) << "the connection works on";
}

TEST_F(RunOnWorkerTest, RunsOtherRequestsDuringSlowSearches) {
  ASSERT_TRUE(
      node.run(put_user(node.services(), ctx, {.name = "ann", .display_name = {}, .password = "password of ann"})));
  occupy_searches();
  const RequestContext nobody = node.anonymous_context();
  node.clock().advance(1ms);
  EXPECT_TRUE(node.run(log_in(node.services(), nobody, "ann", "password of ann")));
  EXPECT_TRUE(node.run(publish_config(node.services(), node.admin_context(),
                                      {.address = ConfigAddress::parse("dev/shop/default/large.txt").value(),
                                       .source = NewContent{std::string(100'000, 'x'), ConfigFormat::text}})));
  EXPECT_EQ(node.run(read_release(node.services(), node.admin_context(), ConfigAddress::parse("dev/a/b/c").value(), 1))
                .error()
                .code,
            Code::not_found);
}

TEST_F(RunOnWorkerTest, RejectsJobsOfOneKindBeyondItsQueue) {
  occupy_searches();
  std::vector<Running> waiting;
  for (int i = 0; i < 1000 && (waiting.empty() || !waiting.back()->done()); ++i)
    waiting.push_back(start(WorkKind::scan, ctx));
  ASSERT_TRUE(waiting.back()->done());
  const auto refused = waiting.back()->wait_for_result();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::exhausted);
  EXPECT_EQ(refused.error().details_json, R"({"retry_after_seconds":1})");
  EXPECT_TRUE(start(WorkKind::sql_query, ctx)->wait_for_result());
  release();
  for (const auto& task : waiting)
    node.run_until([&] { return task->done(); });
  EXPECT_TRUE(start(WorkKind::scan, ctx)->wait_for_result()) << "there is room again";
}

TEST_F(RunOnWorkerTest, ServesOthersWhileOneCallerHasFilledTheQueue) {
  const auto slow = [this](const Deadline&) -> Result<int> {
    held.wait();
    return 0;
  };
  for (int i = 0; i < 1000 && (occupants.empty() || !occupants.back()->done()); ++i)
    occupants.push_back(node.start(run_on_worker(node.services(), ctx, WorkKind::parse, slow)));
  ASSERT_TRUE(occupants.back()->done());
  EXPECT_EQ(occupants.back()->wait_for_result().error().code, Code::exhausted);
  occupants.pop_back();
  EXPECT_TRUE(start(WorkKind::parse, stranger)->wait_for_result());
}

TEST_F(RunOnWorkerTest, ReturnsAnErrorIfMemoryIsExhausted) {
  const auto response = node.run(run_on_worker(node.services(), ctx, WorkKind::parse,
                                               [](const Deadline&) -> Result<int> { throw std::bad_alloc(); }));
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code, Code::exhausted);
}

}  // namespace
}  // namespace cc::service
