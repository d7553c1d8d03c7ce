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
#include "server/api/consul/request.h"
#include "server/api/consul/responses.h"
#include "server/api/consul/routes.h"
#include "server/api/consul/transaction.h"
#include "server/api/gray_releases_header.h"
#include "server/api/shared_response.h"
#include "server/service/authorization.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/transaction.h"
#include "server/service/response_work.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::consul {
namespace {

constexpr int kMaxAttempts = 10;

// Responds whether the change was made; false when the config differed from the expected one.
Task<Result<http::Response>> write_one(service::Context& context, const service::Call& call, service::Write write) {
  const bool is_conditional = write.expected.has_value();
  service::Transaction transaction;
  transaction.by_other_protocol = true;
  transaction.writes.push_back(std::move(write));
  const auto change = co_await service::write_configs(context, call, std::move(transaction));
  if (change) {
    http::Response response = done_answer(true);
    name_gray_releases(response, *change);
    co_return response;
  }
  Error error = change.error();
  if (error.code == Code::conflict) {
    if (is_conditional) co_return done_answer(false);
    error.code = Code::unavailable;  // a schema, or whether the config is secret, was changed at the same time
  }
  co_return fail(std::move(error));
}

bool may_be_empty(Options options, const http::Request& request) {
  return options.allow_empty || request.query("empty") == "true";
}

// A folder, or a prefix of one: nothing is stored for it, so any caller with write permission below it may create it.
Result<> may_write_below(service::Context& context, const service::Call& call, Permission permission,
                         AuditAction action, std::string_view text) {
  const KeyParts place = parts_of(text);
  return service::authorize_somewhere(context, call, permission, action, place.environment, place.application);
}

struct Done {
  Plan plan;
  std::optional<service::Change> change;  // nullopt when there was nothing to write
};

// One record for a refused transaction, however many of its operations are not permitted.
void audit_plan(service::Context& context, const service::Call& call, const Plan& planned) {
  if (planned.refusal) {
    const auto& [permission, target] = *planned.refusal;
    const AuditAction action = permission == Permission::read     ? AuditAction::config_read
                               : permission == Permission::reveal ? AuditAction::config_reveal
                               : permission == Permission::remove ? AuditAction::config_delete
                                                                  : AuditAction::config_publish;
    const KeyParts place = parts_of(target);
    static_cast<void>(
        service::authorize(context, call, permission, action, target, place.environment, place.application));
  }
}

// The sender of a transaction that only reads is an instance. As for a folder, the number of its configs is limited.
void record_transaction_read(service::Context& context, const service::Call& call, const http::Request& request,
                             const Plan& planned) {
  const bool is_large = planned.results.size() > service::kMaxConfigsOfFolder;
  std::vector<std::string> keys;
  for (const Shown& shown : planned.results) {
    if ((shown.value || shown.packed) && (shown.gray || !is_large) && keys.size() < service::kMaxConfigsOfFolder)
      keys.emplace_back(shown.packed ? shown.packed->key() : std::string_view(shown.key));
  }
  service::note_reads(context, requester_of(request, *call.caller, kProtocol.name, call.instance), keys, true);
}

// Plans with the latest data of all nodes, and commits if none of it has changed in the meantime; otherwise plans
// again.
Task<Result<Done>> carry_out(service::Context& context, Options options, service::Call call, http::Request& request,
                             const std::vector<Operation>& operations) {
  // Each role that may change configs may also read them.
  CO_TRYV(service::authorize_somewhere(context, call, Permission::read, AuditAction::config_read));
  for (int attempt = 1;; ++attempt) {
    const bool has_latest_data = attempt == 1 && call.current && call.current->is_confirmed();
    CO_TRYV(co_await service::await_consistency(context, call.session, call.deadline, {.strong = !has_latest_data}));
    Done done{.plan = plan(operations, context.view, call, context.limits.transfer, call.instance),
              .change = std::nullopt};
    audit_plan(context, call, done.plan);
    if (!done.plan.failures.empty()) co_return done;
    CO_TRYV(request.reserve_answer(done.plan.bytes / 3 * 4));  // in Base64; reserved before the commit
    if (done.plan.writes.empty()) {
      record_transaction_read(context, call, request, done.plan);
      co_return done;
    }
    for (service::Write& write : done.plan.writes)
      write.may_be_empty = may_be_empty(options, request);
    auto change = co_await service::write_configs(
        context, call,
        {.writes = std::move(done.plan.writes), .comment = "", .reads = done.plan.reads, .by_other_protocol = true});
    if (change) {
      done.change = *std::move(change);
      co_return done;
    }
    if (change.error().code != Code::conflict) co_return fail(std::move(change).error());
    if (attempt == kMaxAttempts) {
      co_return fail(Code::unavailable,
                     fmt::format("other clients changed the same keys {} times, and nothing was written: try again",
                                 kMaxAttempts));
    }
    call.request_id = random_id();
    if (!call.idempotency_key.empty()) call.idempotency_key += "-again";  // a rejected key stays rejected
  }
}

// Adds the revisions of the commit to the written entries.
void complete(const service::Context& context, const service::Change& change, std::vector<Shown>& results) {
  for (Shown& shown : results) {
    if (!shown.written) continue;
    const auto published = std::ranges::find(change.published, shown.key, &service::Published::key);
    if (published == change.published.end()) continue;  // deleted by a later operation
    shown.modified = published->revision;
    const view::PackedRelease* const release = context.view.look_up(shown.key);
    const bool is_there = release != nullptr && !release->deleted();
    shown.created = is_there ? std::min(release->created(), shown.modified) : shown.modified;
  }
}

}  // namespace

Task<Result<http::Response>> put(service::Context& context, Options options, service::Call call,
                                 http::Request& request) {
  const std::string_view key = key_of(request);
  if (key.empty()) co_return fail(Code::invalid_argument, "Missing key name");
  CO_TRYV(check_flags(request, {"cas", "acquire", "release"}));
  CO_TRY(const auto flags, number_of(request, "flags"));
  CO_TRY(const auto index, number_of(request, "cas"));
  if (key.ends_with('/') && request.body.empty()) {
    CO_TRYV(may_write_below(context, call, Permission::publish, AuditAction::config_publish, key));
    co_return done_answer(true);
  }
  // `curl -d` also sends the content type of a form, and is the usual way to write to Consul; the body of `curl -F` has
  // an envelope.
  if (request.header("Content-Type").starts_with("multipart/")) {
    co_return fail(Code::invalid_argument,
                   "The body is a form with parts, not a value: send it with curl -T FILE or "
                   "--data-binary @FILE");
  }
  service::Write write;
  CO_TRY(write.key, ConfigKey::parse(key));
  write.content = std::move(request.body);
  write.flags = flags.value_or(0);
  write.may_be_empty = may_be_empty(options, request);
  if (index) write.expected = service::Expected(*index);
  co_return co_await write_one(context, call, std::move(write));
}

Task<Result<http::Response>> remove(service::Context& context, Options options, service::Call call,
                                    http::Request& request) {
  const std::string_view key = key_of(request);
  CO_TRYV(check_flags(request, {"recurse", "cas"}));
  // Otherwise the response would be `true`, and a read of the same key would still find it.
  if (const std::string cleaned = without_empty_parts(key); cleaned != key)
    co_return fail(Code::invalid_argument, fmt::format("The key has an empty segment: use {}", quote(cleaned)));
  CO_TRY(const auto index, number_of(request, "cas"));
  if (show_of(request).recurse) {
    CO_TRYV(may_write_below(context, call, Permission::remove, AuditAction::config_delete, key));
    const std::vector<Operation> operations{{.verb = "delete-tree", .key = std::string(key)}};
    CO_TRY(const Done done, co_await carry_out(context, options, call, request, operations));
    if (!done.plan.failures.empty()) co_return fail(Code::permission_denied, done.plan.failures.front().what);
    co_return done_answer(true);
  }
  if (key.empty()) co_return fail(Code::invalid_argument, "Missing key name");
  auto parsed = ConfigKey::parse(key);
  if (!parsed) {  // no config can have this key
    CO_TRYV(may_write_below(context, call, Permission::remove, AuditAction::config_delete, key));
    co_return done_answer(true);
  }
  service::Write write{.key = *std::move(parsed), .remove = true};
  if (index) write.expected = service::Expected(*index);
  co_return co_await write_one(context, call, std::move(write));
}

Task<Result<http::Response>> transact(service::Context& context, Options options, service::Call call,
                                      http::Request& request) {
  auto operations = parse_operations(request.body);
  if (!operations) {
    if (operations.error().code == Code::invalid_argument)
      co_return fail(std::move(operations).error().with_context("Failed to parse body"));
    co_return fail(std::move(operations).error());
  }
  CO_TRY(Done done, co_await carry_out(context, options, call, request, *operations));
  if (!done.plan.failures.empty()) co_return http::Response::json(409, failures_json(done.plan.failures));
  if (done.change) complete(context, *done.change, done.plan.results);
  http::Response response =
      done.change ? http::Response::json(200, "") : read_answer(context, 200, context.view.revision());
  if (done.change) name_gray_releases(response, *done.change);
  const std::uint64_t bytes = done.plan.bytes + done.plan.results.size() * service::kResponseBytesPerItem;
  if (!done.change && bytes > service::kLargestUnshared) {
    request.answer_share.release();  // a shared body is not counted for each request
    co_return co_await shared_response(
        context, request, std::move(response),
        {.key = results_key(*operations, done.plan, context.view), .maker = call.owner(), .work = bytes, .make = [&] {
           return results_json(done.plan.results);
         }});
  }
  const auto build = [&] { response.body(results_json(std::exchange(done.plan.results, {}))); };
  if (bytes >= service::kLargeResponse) {
    co_await context.workers.run(service::Work::read, call.owner(), build);  // a commit must not end in a timeout
  } else {
    build();
  }
  co_return response;
}

}  // namespace cc::api::consul
