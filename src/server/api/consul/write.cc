#include "server/api/consul/write.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "model/quote.h"
#include "server/api/authentication.h"
#include "server/api/cached_response.h"
#include "server/api/consul/request.h"
#include "server/api/consul/responses.h"
#include "server/api/consul/routes.h"
#include "server/api/consul/transaction.h"
#include "server/api/gray_releases_header.h"
#include "server/service/authorization.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/errors.h"
#include "server/service/instances/instance_record.h"
#include "server/service/instances/instance_tracking.h"
#include "server/service/response_queue.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/changes/errors.h"
#include "store/state/errors.h"

namespace cc::api::consul {
namespace {

constexpr int kMaxAttempts = 10;

// Responds whether the change was made; false when the config differed from the expected one.
Task<Result<http::Response>> write_single(service::ServiceContext& services, const service::RequestContext& ctx,
                                          service::ProposedEdit write) {
  const bool is_conditional = write.expected_revision.has_value();
  const auto change = co_await service::publish_config(services, ctx, std::move(write), {.via_compat_protocol = true});
  if (change) {
    http::Response response = make_write_response(true);
    add_gray_releases_header(response, *change);
    co_return response;
  }
  Error error = change.error();
  // A client repeats a write that has got `false`, which would not help against a gray release.
  if (error.code == Code::conflict && is_conditional && !error.is<errors::GrayReleaseConflict>())
    co_return make_write_response(false);
  // A schema, or whether the config is secret, was changed at the same time. Other conflicts would only recur.
  if (error.is<errors::Outdated>()) error.code = Code::unavailable;
  co_return fail(std::move(error));
}

bool allows_empty(ProtocolOptions options, const http::Request& request) {
  return options.consul_allow_empty || request.query_param("empty") == "true";
}

// A directory, or a prefix of one: nothing is stored for it, so any caller with write permission below it may create
// it.
Result<> authorize_prefix_write(service::ServiceContext& services, const service::RequestContext& ctx,
                                Permission permission, AuditAction action, std::string_view text) {
  const ConfigAddressParts scope = split_config_address(text);
  return service::authorize_in_any_scope(services, ctx, permission, action, scope.environment, scope.application);
}

// Such a conflict is no race, so another attempt would meet it too.
bool undoes_a_change(const Error& error) {
  return error.is<errors::AccessKeyUndoesChange>() || error.is<errors::AccessKeyUndoesDeletion>() ||
         error.is<errors::PipelineUndoesChanges>();
}

struct TxnOutcome {
  TxnPlan plan;
  std::optional<service::PublishResult> change;  // nullopt when there was nothing to write
};

// A denied transaction gets one audit record, however many of its operations are not permitted.
void audit_plan(service::ServiceContext& services, const service::RequestContext& ctx, const TxnPlan& plan) {
  if (plan.denial) {
    const auto& [permission, target] = *plan.denial;
    const AuditAction action = permission == Permission::read     ? AuditAction::config_read
                               : permission == Permission::reveal ? AuditAction::config_reveal
                               : permission == Permission::remove ? AuditAction::config_delete
                                                                  : AuditAction::config_publish;
    const ConfigAddressParts scope = split_config_address(target);
    static_cast<void>(
        service::authorize(services, ctx, permission, action, target, scope.environment, scope.application));
  }
}

// The sender of a transaction that only reads is an instance. As for a directory, the number of its configs is limited.
void record_transaction_read(service::ServiceContext& services, const service::RequestContext& ctx,
                             const http::Request& request, const TxnPlan& plan) {
  const bool is_large = plan.results.size() > service::kMaxTrackedConfigsPerPrefix;
  const service::Requester requester = make_requester(request, *ctx.caller, kProtocol.name, ctx.instance);
  std::vector<std::string> keys;
  std::string_view last_scope;
  for (const TxnResult& result : plan.results) {
    const std::string_view scope = service::leading_scope(result.address());
    if (is_large && (result.value || result.packed_release) && std::exchange(last_scope, scope) != scope)
      service::record_bulk_read(services, requester, scope);
    if ((result.value || result.packed_release) && (result.is_candidate || !is_large) &&
        keys.size() < service::kMaxTrackedConfigsPerPrefix)
      keys.emplace_back(result.address());
  }
  service::record_instance_reads(services, requester, keys, true);
}

// Plans with the latest data of all nodes, and commits if none of it has changed in the meantime; otherwise plans
// again.
Task<Result<TxnOutcome>> execute_transaction(service::ServiceContext& services, ProtocolOptions options,
                                             service::RequestContext ctx, http::Request& request,
                                             const std::vector<TxnOperation>& operations) {
  // Each role that may change configs may also read them.
  CO_TRYV(service::authorize_in_any_scope(services, ctx, Permission::read, AuditAction::config_read));
  std::optional<Error> conflict;  // of the previous attempt, which was planned at `planned_revision`
  Revision planned_revision = 0;
  for (int attempt = 1;; ++attempt) {
    const bool has_latest_data = attempt == 1 && ctx.freshness && ctx.freshness->is_leader_confirmed();
    CO_TRYV(
        co_await service::await_consistency(services, ctx.session, ctx.deadline, {.linearizable = !has_latest_data}));
    // If nothing has changed, the conflict was no race, and would only recur.
    if (conflict && services.view.revision() == planned_revision) co_return fail(*std::move(conflict));
    planned_revision = services.view.revision();
    TxnOutcome outcome{.plan = plan_transaction(operations, services.view, ctx, services.limits.max_transfer_bytes)};
    audit_plan(services, ctx, outcome.plan);
    if (!outcome.plan.failures.empty()) co_return outcome;
    // In Base64; reserved before the commit.
    CO_TRYV(request.reserve_response_memory(outcome.plan.value_bytes / 3 * 4));
    if (outcome.plan.writes.empty()) {
      record_transaction_read(services, ctx, request, outcome.plan);
      co_return outcome;
    }
    for (service::ProposedEdit& write : outcome.plan.writes) {
      if (auto* const content = std::get_if<service::NewContent>(&write.source))
        content->allow_empty = allows_empty(options, request);
    }
    auto change = co_await service::commit_transaction(
        services, ctx,
        {.writes = std::move(outcome.plan.writes), .read_set = outcome.plan.read_set, .via_compat_protocol = true});
    if (change) {
      outcome.change = *std::move(change);
      co_return outcome;
    }
    if (change.error().code != Code::conflict || undoes_a_change(change.error()))
      co_return fail(std::move(change).error());
    if (attempt == kMaxAttempts) {
      co_return fail(Code::unavailable,
                     fmt::format("other clients changed the same keys {} times, and nothing was written: try again",
                                 kMaxAttempts));
    }
    conflict = std::move(change).error();
    ctx.request_id = random_id();
    if (!ctx.idempotency_key.empty()) ctx.idempotency_key += "-again";  // a rejected key stays rejected
  }
}

// Adds the revisions of the commit to the written entries.
void fill_commit_indexes(const service::ServiceContext& services, const service::PublishResult& change,
                         std::vector<TxnResult>& results) {
  for (TxnResult& result : results) {
    if (!result.is_written_by_txn) continue;
    const auto published = std::ranges::find(change.published, result.key, &service::PublishedConfig::address);
    if (published == change.published.end()) continue;  // deleted by a later operation
    result.modify_index = published->revision;
    const view::PackedRelease* const release = services.view.find_packed(result.key);
    const bool exists = release != nullptr && !release->is_deleted();
    result.create_index = exists ? std::min(release->create_revision(), result.modify_index) : result.modify_index;
  }
}

}  // namespace

Task<Result<http::Response>> handle_put(service::ServiceContext& services, ProtocolOptions options,
                                        service::RequestContext ctx, http::Request& request) {
  const std::string_view key = requested_key(request);
  if (key.empty()) co_return fail(Code::invalid_argument, "Missing key name");
  CO_TRYV(check_exclusive_flags(request, {"cas", "acquire", "release"}));
  CO_TRY(const auto flags, parse_uint_parameter(request, "flags"));
  CO_TRY(const auto index, parse_uint_parameter(request, "cas"));
  if (key.ends_with('/') && request.body.empty()) {
    CO_TRYV(authorize_prefix_write(services, ctx, Permission::publish, AuditAction::config_publish, key));
    co_return make_write_response(true);
  }
  // `curl -d` also sends the content type of a form, and is the usual way to write to Consul; the body of `curl -F` has
  // an envelope.
  if (request.header("Content-Type").starts_with("multipart/")) {
    co_return fail(Code::invalid_argument,
                   "The body is a form with parts, not a value: send it with curl -T FILE or "
                   "--data-binary @FILE");
  }
  service::ProposedEdit write;
  CO_TRY(write.address, ConfigAddress::parse(key));
  write.source = service::NewContent{.text = std::move(request.body), .allow_empty = allows_empty(options, request)};
  write.consul_flags = flags.value_or(0);
  if (index) write.expected_revision = service::ExpectedRevision(*index);
  co_return co_await write_single(services, ctx, std::move(write));
}

Task<Result<http::Response>> handle_delete(service::ServiceContext& services, ProtocolOptions options,
                                           service::RequestContext ctx, http::Request& request) {
  const std::string_view key = requested_key(request);
  CO_TRYV(check_exclusive_flags(request, {"recurse", "cas"}));
  // Otherwise the response would be `true`, and a read of the same key would still find it.
  if (const std::string cleaned = collapse_slashes(key); cleaned != key)
    co_return fail(Code::invalid_argument,
                   fmt::format("The key has an empty segment: use {}", quote_for_message(cleaned)));
  CO_TRY(const auto index, parse_uint_parameter(request, "cas"));
  if (parse_read_options(request).recurse) {
    CO_TRYV(authorize_prefix_write(services, ctx, Permission::remove, AuditAction::config_delete, key));
    const std::vector<TxnOperation> operations{{.verb = "delete-tree", .key = std::string(key)}};
    CO_TRY(const TxnOutcome outcome, co_await execute_transaction(services, options, ctx, request, operations));
    if (!outcome.plan.failures.empty()) co_return fail(Code::permission_denied, outcome.plan.failures.front().message);
    co_return make_write_response(true);
  }
  if (key.empty()) co_return fail(Code::invalid_argument, "Missing key name");
  auto parsed = ConfigAddress::parse(key);
  if (!parsed) {  // no config can have this key
    CO_TRYV(authorize_prefix_write(services, ctx, Permission::remove, AuditAction::config_delete, key));
    co_return make_write_response(true);
  }
  service::ProposedEdit write{.address = *std::move(parsed), .source = service::Removal{}};
  if (index) write.expected_revision = service::ExpectedRevision(*index);
  co_return co_await write_single(services, ctx, std::move(write));
}

Task<Result<http::Response>> handle_txn(service::ServiceContext& services, ProtocolOptions options,
                                        service::RequestContext ctx, http::Request& request) {
  auto operations = parse_operations(request.body);
  if (!operations) {
    if (operations.error().code == Code::invalid_argument)
      co_return fail(std::move(operations).error().with_context("Failed to parse body"));
    co_return fail(std::move(operations).error());
  }
  CO_TRY(TxnOutcome outcome, co_await execute_transaction(services, options, ctx, request, *operations));
  if (!outcome.plan.failures.empty()) co_return http::Response::json(409, render_failures_json(outcome.plan.failures));
  if (outcome.change) fill_commit_indexes(services, *outcome.change, outcome.plan.results);
  http::Response response =
      outcome.change ? http::Response::json(200, "") : make_read_response(services, 200, services.view.revision());
  if (outcome.change) add_gray_releases_header(response, *outcome.change);
  const std::uint64_t bytes =
      outcome.plan.value_bytes + outcome.plan.results.size() * service::kEstimatedResponseBytesPerItem;
  if (!outcome.change && is_worth_caching(request, bytes)) {
    request.response_reservation.release();  // a shared body is not counted for each request
    co_return co_await make_cached_response(
        services, request, std::move(response),
        {.cache_key = txn_response_cache_key(*operations, outcome.plan, services.view),
         .quota_owner = ctx.quota_owner(),
         .estimated_bytes = bytes,
         .build_body = [&] { return render_results_json(outcome.plan.results); }});
  }
  const auto build = [&] { response.set_body(render_results_json(std::exchange(outcome.plan.results, {}))); };
  if (bytes >= service::kLargeResponseThresholdBytes) {
    // A commit must not end in a timeout.
    co_await services.workers.run(service::WorkKind::config_read, ctx.quota_owner(), build);
  } else {
    build();
  }
  co_return response;
}

}  // namespace cc::api::consul
