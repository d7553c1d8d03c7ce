#include "server/service/configs/promote.h"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/environment_keys.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/later_changes.h"
#include "server/service/configs/promotion_planner.h"
#include "server/service/configs/promotion_selection.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

Result<> check_promotion(const PlaceToPromote& from, const PromotionRequest& request) {
  if (from.parts.environment == request.to) {
    return fail(errors::PromotionToSameEnvironment{.environment = request.to});
  }
  for (const auto* patterns : {&request.keys, &request.take, &request.keep})
    TRYV(check_key_patterns(*patterns));
  for (const auto& [key, value] : request.values) {
    if (value && find_invalid_utf8(*value) != std::string_view::npos)
      return fail(errors::PromotionValueNotUtf8{.key = key});
  }
  return {};
}

log::Command command_for(const Context& context, const PromotionRequest& request,
                         const std::vector<PlannedContent>& contents) {
  log::Command command;
  log::PromoteConfigs& promoting = *command.mutable_promote_configs();
  for (const PlannedContent& each : contents) {
    log::PromoteConfigs::One& one = *promoting.add_configs();
    log::SaveDraft& saving = *one.mutable_draft();
    put(each.key, *saving.mutable_key());
    saving.set_format(std::string(to_string(each.format)));
    put_content(context.keyring.get(), each.key, each.content, md5_hex(each.content), saving);
    saving.set_base_version(each.base);
    if (!request.force) put(Expected(each.draft), *saving.mutable_expected());
    one.set_from(each.from.to_string());
    one.set_from_version(each.from_version);
    one.set_secret(each.secret);
  }
  return command;
}

// Of the releases and patterns that a promotion is computed from. Contents are left out, because they may be secret.
std::string fingerprint_of(const Promotion& promotion, const std::vector<EnvironmentKeys>& keys) {
  std::string inputs;
  for (const PromotedConfig& config : promotion.configs) {
    inputs += fmt::format("{} {} {} {}\n{}\n", config.key.to_string(), config.from_version.value_or(0),
                          config.version.value_or(0), config.result == Promoted::hidden,
                          fmt::join(patterns_for(keys, config.key.application), "\n"));
  }
  return md5_hex(inputs);
}

Result<> check_complete(const Promotion& promotion, const PromotionRequest& request) {
  if (promotion.missing.empty()) return {};
  const contract::MissingValue& first = promotion.missing.front();
  return fail(
      errors::PromotionValuesMissing{
          .count = promotion.missing.size(), .environment = request.to, .key = first.key, .config = first.config},
      boost::json::serialize(boost::json::object{{"missing", contract::to_json(promotion.missing)}}));
}

Result<> check_drafts_of_others(const Call& call, const Promotion& promotion) {
  for (const PromotedConfig& config : promotion.configs) {
    if (!config.draft || call.caller->is(config.draft->author) || !config.changes()) continue;
    const std::string time = format_time(config.draft->time);
    return fail(
        errors::PromotionWouldReplaceDraft{.author = config.draft->author, .key = config.key.to_string(), .time = time},
        boost::json::serialize(boost::json::object{{"key", config.key.to_string()},
                                                   {"revision", config.draft->revision},
                                                   {"author", config.draft->author},
                                                   {"time", time}}));
  }
  return {};
}

// Errors that the caller can correct. A dry run returns them together with the promotion.
Result<> check_ready(const Call& call, const Promotion& promotion, const PromotionRequest& request) {
  TRYV(check_complete(promotion, request));
  return request.force ? Result<>() : check_drafts_of_others(call, promotion);
}

Task<Result<>> save_drafts(Context& context, const Call& call, const PromotionRequest& request, Promotion& promotion) {
  if (promotion.contents.empty()) co_return Result<>{};
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  do {
    outcome = co_await propose(context, call, command_for(context, request, promotion.contents));
  } while (co_await retry.must_retry(context, call, outcome));
  CO_TRYV(outcome);
  if (call.dry_run) co_return Result<>{};
  promotion.saved = true;
  promotion.repeated = outcome->repeated_request();
  promotion.revision = outcome->revision();
  co_return Result<>{};
}

// --- change requests ---

// The change request with the promoted configs: with their drafts, or before these are saved with their contents. It is
// sorted, so that the next promotion of the same contents does not change it.
ChangeRequestChange with_promoted(const contract::ChangeRequestOfPromotion& given, const Promotion& promotion) {
  ChangeRequestChange change{.number = given.number, .title = given.edit.title, .description = given.edit.description};
  change.reviewers = given.edit.reviewers;
  if (given.edit.configs) change.configs = *given.edit.configs;
  if (given.if_match) change.expected = Expected(*given.if_match);
  for (const PlannedContent& each : promotion.contents) {
    WantedConfig wanted{.key = each.key};
    if (promotion.saved) {
      wanted.draft = promotion.revision;
    } else {
      wanted.content = each.content;
      wanted.format = each.format;
      wanted.may_be_empty = true;
      if (each.secret) wanted.secret = true;
    }
    change.configs.push_back(std::move(wanted));
  }
  std::ranges::sort(change.configs, {}, &WantedConfig::key);
  return change;
}

// Returns the error that the change request would cause.
Task<Result<>> check_change_request(Context& context, Call call, const contract::ChangeRequestOfPromotion& wanted,
                                    const Promotion& promotion) {
  ChangeRequestChange change = with_promoted(wanted, promotion);
  if (change.configs.empty()) co_return Result<>{};
  call.dry_run = true;
  call.idempotency_key.clear();
  change.expected.reset();  // a repeated request has changed the contents already
  CO_TRYV(co_await put_change_request(context, call, std::move(change)));
  co_return Result<>{};
}

Task<Result<>> open_change_request(Context& context, Call call, const contract::ChangeRequestOfPromotion& wanted,
                                   Promotion& promotion) {
  ChangeRequestChange change = with_promoted(wanted, promotion);
  if (change.configs.empty()) co_return Result<>{};
  // The drafts were the first command of this request.
  if (!call.idempotency_key.empty()) call.idempotency_key += "-change-request";
  const auto done = co_await put_change_request(context, call, std::move(change));
  if (!done) {
    Error error = done.error();
    if (promotion.saved) error = std::move(error).with_advice(errors::PromotionDraftsSaved{});
    co_return fail(std::move(error));
  }
  CO_TRY(promotion.change_request, co_await read_change_request(context, call, done->number));
  if (!promotion.saved) promotion.repeated = done->repeated;
  co_return Result<>{};
}

}  // namespace

Task<Result<Promotion>> plan_promotion(Context& context, const Call& call, const PromotionRequest& request) {
  CO_TRY(const PlaceToPromote from, parse_promoted(request.from, context.limits));
  CO_TRYV(check_name(request.to, "environment", context.limits.name));
  const std::string target = key_in_environment(request.to, from.prefix);
  const std::string& application = from.parts.application;
  CO_TRYV(authorize(context, call, Permission::read, AuditAction::config_promote, from.prefix, from.parts.environment,
                    application));
  CO_TRYV(authorize(context, call, Permission::read, AuditAction::config_promote, target, request.to, application));
  // A team that owns shared configs may promote only those.
  const bool is_for_some = !application.empty() && !call.caller->may(Permission::edit_draft, request.to, application) &&
                           call.caller->may_somewhere(Permission::edit_draft, request.to, application);
  if (!is_for_some) {
    CO_TRYV(
        authorize(context, call, Permission::edit_draft, AuditAction::config_promote, target, request.to, application));
  }
  CO_TRYV(check_promotion(from, request));
  CO_TRY(KnownOfTarget known, co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
           return look_up_target(queries, from, request.to);
         }));
  CO_TRY(auto jobs, jobs_for(context, call, from, request));
  for (const auto& [name, planned] : jobs) {
    if (is_for_some)
      CO_TRYV(authorize(context, call, Permission::edit_draft, AuditAction::config_promote, planned.key));
  }
  Promotion promotion;
  promotion.revision = context.view.revision();
  CO_TRYV(
      co_await on_worker(context, call, Work::parse, [&, keyring = context.keyring](const Deadline& until) -> Result<> {
        const state::Queries queries = context.queries.until(until);
        PromotionPlanner planner(call, request, keyring.get(), context.limits, until);
        for (auto& [key, job] : jobs) {
          if (const auto draft = known.drafts.find(key); draft != known.drafts.end()) {
            job.draft = draft->second;
            job.is_own_draft = call.caller->is(draft->second.author);
          }
          if (job.is_own_draft && job.source) TRYV(read_own_draft(call, queries, keyring.get(), job));
          planner.use_patterns(patterns_for(known.keys, job.key.application));
          TRYV(planner.plan(job, promotion));
        }
        promotion.fingerprint = fingerprint_of(promotion, known.keys);
        if (!request.fingerprint.empty() && request.fingerprint != promotion.fingerprint)
          return fail(errors::PromotionPreviewOutdated{});
        TRYV(planner.check_all_found());
        const HistorySource history(*call.caller, queries, nullptr, keyring.get(), until);
        std::uint64_t budget = context.limits.transfer;
        for (PromotedConfig& config : promotion.configs)
          mark_later_changes(call, history, jobs.at(config.key.to_string()), config, budget);
        return {};
      }));
  co_return promotion;
}

Task<Result<Promotion>> promote(Context& context, const Call& call, PromotionRequest request) {
  CO_TRY(Promotion promotion, co_await plan_promotion(context, call, request));
  const auto ready = check_ready(call, promotion, request);
  if (!ready && call.dry_run) {
    promotion.refusal = ready.error();
    co_return promotion;
  }
  CO_TRYV(ready);
  if (request.change_request) CO_TRYV(co_await check_change_request(context, call, *request.change_request, promotion));
  CO_TRYV(co_await save_drafts(context, call, request, promotion));
  if (request.change_request && !call.dry_run)
    CO_TRYV(co_await open_change_request(context, call, *request.change_request, promotion));
  co_return promotion;
}

}  // namespace cc::service
