#include "server/service/gray/gray.h"

#include <algorithm>
#include <utility>

#include "documents/formats/format.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/gray/errors.h"
#include "server/service/gray/gray_guard.h"
#include "server/service/gray/rollouts.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/encryption/inline_values.h"
#include "store/state/errors.h"
#include "store/state/outcome_error.h"

namespace cc::service {
namespace {

std::unexpected<Error> gray_not_found_error(const ConfigAddress& address, std::string_view name) {
  return fail(errors::GrayReleaseNotFound{.key = address.to_string(), .name = name});
}

ReleasePtr find_gray(const ServiceContext& services, const ConfigAddress& address, std::string_view name) {
  const ReleasePtr published = services.view.find(address.to_string());
  return published && published->gray_releases ? published->gray_releases->find(name) : nullptr;
}

Result<> check_steps(const GraySteps& steps, const SizeLimits& limits) {
  constexpr std::size_t kMaxSteps = 50;
  constexpr std::chrono::milliseconds kMin = std::chrono::seconds(1), kMax = std::chrono::hours(24 * 90);
  if (steps == GraySteps()) return {};
  if (steps.shares.size() > kMaxSteps) return fail(errors::GrayTooManySteps{.limit = kMaxSteps});
  if (std::ranges::adjacent_find(steps.shares, std::ranges::greater_equal()) != steps.shares.end())
    return fail(errors::GrayStepsNotIncreasing{});
  if (!steps.has_next_step()) return fail(errors::GrayStepsMissing{});
  if (steps.interval < kMin || steps.interval > kMax) return fail(errors::InvalidGrayStepDuration{});
  if (!steps.prometheus_url.empty() && !steps.webhook_url.empty()) return fail(errors::GrayGuardAmbiguous{});
  if (steps.prometheus_url.empty() != steps.query.empty()) return fail(errors::GrayGuardQueryIncomplete{});
  if (std::max({steps.prometheus_url.size(), steps.query.size(), steps.webhook_url.size()}) > limits.max_comment_bytes)
    return fail(errors::GrayGuardTooLong{.limit = limits.max_comment_bytes});
  return {};
}

}  // namespace

Result<> prepare_steps(const ServiceContext& services, const GraySteps& before, GrayChange& change) {
  if (!change.steps) return {};
  TRYV(check_steps(*change.steps, services.limits));
  return encrypt_guard(services, before, change.guard_token, *change.steps);
}

std::uint32_t final_share(const GrayChange& change, const GrayRelease& before) {
  const GraySteps& steps = change.steps ? *change.steps : before.steps;
  if (!steps.shares.empty()) return steps.shares.back();
  const bool has_members = !(change.rule ? *change.rule : before.rule).members.empty();
  const std::uint32_t share = before.rule.slot_count();
  return change.share.value_or(share != 0 || has_members ? share : kGraySlotCount);
}

void to_proto(const GrayChange& change, log::PutGrayRelease& out) {
  out.set_name(change.name);
  if (change.rule) {
    auto& rule = *out.mutable_rule();
    for (const std::string& label : change.rule->labels)
      rule.add_labels(label);
    for (const std::string& address : change.rule->ip_ranges)
      rule.add_addresses(address);
    for (const std::string& member : change.rule->members)
      rule.add_members(member);
  }
  if (change.share) out.set_share(*change.share);
  if (change.comment) out.set_comment(*change.comment);
  if (change.steps) out.set_steps(serialize(*change.steps));
  if (change.paused) out.set_paused(*change.paused);
}

namespace {

// Encrypts values again that the author has seen decrypted, in the gray release or in the published release, and
// refuses others in clear. The values of the published release are encrypted first, so that the second step detects
// secrets that were added in clear to the gray release.
Task<Result<>> reencrypt_gray_values(ServiceContext& services, const RequestContext& ctx, const GrayChange& change,
                                     ConfigFormat format, std::string& content) {
  const ReleasePtr gray = find_gray(services, change.address, change.name);
  if (!services.keyring || !gray || !gray->revealed_copy) co_return Result<>{};
  const auto encrypt = [&, keyring = services.keyring, published = services.view.find(change.address.to_string())](
                           const Deadline& deadline) -> Result<> {
    if (!validate_syntax(format, content)) return {};  // invalid content is refused later
    TRY(content, reencrypt_previously_encrypted_values(*keyring, ctx, *published, format, content,
                                                       encryption::PlaintextPolicy::allow, deadline));
    TRY(content, reencrypt_previously_encrypted_values(*keyring, ctx, *gray, format, content,
                                                       to_plaintext_policy(change.force), deadline));
    return {};
  };
  co_return co_await run_on_worker(services, ctx, WorkKind::parse, encrypt);
}

Task<Result<>> put_gray_content(ServiceContext& services, const RequestContext& ctx, const GrayChange& change,
                                log::PutGrayRelease& out, std::vector<lint::Problem>& warnings) {
  const ConfigAddress& address = change.address;
  if (const ReleasePtr published = services.view.find(address.to_string()); published && published->load_error)
    co_return fail(Error(*published->load_error));  // No instance would get the content.
  const bool secret = is_secret(services, address);
  std::string content = *change.content;
  if (!change.allow_empty) CO_TRYV(check_content_not_cleared(services, address, content));
  if (secret) CO_TRYV(check_not_masked(content, address.name));
  const ConfigFormat format = change.format.value_or(default_config_format(services, address, content));
  CO_TRYV(co_await reencrypt_gray_values(services, ctx, change, format, content));
  CO_TRY(ContentCheckResult check_result,
         co_await check_and_encrypt_content(services, ctx, make_content_policy(services, address, secret), address.name,
                                            format, content, to_plaintext_policy(change.force)));
  warnings = std::move(check_result.warnings);
  log::PublishConfigs::Item& item = *out.mutable_content();
  item.set_format(std::string(to_string(format)));
  set_command_content(services.keyring.get(), address, secret, std::move(content), std::move(check_result), item);
  co_return Result<>{};
}

Task<Result<log::Command>> make_gray_command(ServiceContext& services, const RequestContext& ctx,
                                             const GrayChange& change, std::vector<lint::Problem>& warnings) {
  log::Command command;
  log::PutGrayRelease& payload = *command.mutable_put_gray_release();
  to_proto(change.address, *payload.mutable_address());
  to_proto(change, payload);
  if (change.expected) to_proto(*change.expected, *payload.mutable_expected());
  if (change.content) CO_TRYV(co_await put_gray_content(services, ctx, change, payload, warnings));
  co_return command;
}

// The log refuses new steps where changes need approvals. Existing steps must not be resumed either: the log would
// refuse each attempt of the leader.
Task<Result<>> check_resumed_steps(ServiceContext& services, const RequestContext& ctx, const GrayChange& change,
                                   const GrayRelease& gray) {
  if (ctx.emergency_reason.empty() || change.paused.value_or(true) || change.steps) co_return Result<>{};
  if (!gray.steps.has_next_step()) co_return Result<>{};
  co_return co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) -> Result<> {
    log::Command next;
    next.set_time_ms(services.clock.wall_time().time_since_epoch().count());
    log::StepGrayRelease& step = *next.mutable_step_gray_release();
    to_proto(change.address, *step.mutable_address());
    step.set_name(change.name);
    step.set_revision(gray.revision);
    const auto allowed = queries.dry_run_command(next.SerializeAsString());
    if (allowed || !state::is_missing_approvals_error(allowed.error())) return {};
    return fail(errors::GrayStepsNeedApprovals{.environment = change.address.environment, .name = change.name});
  });
}

log::EndGrayRelease make_end_gray_command(const ConfigAddress& address, std::string name, std::string comment,
                                          const std::optional<ExpectedRevision>& expected, bool promote) {
  log::EndGrayRelease payload;
  to_proto(address, *payload.mutable_address());
  payload.set_name(std::move(name));
  payload.set_promote(promote);
  payload.set_comment(std::move(comment));
  if (expected) to_proto(*expected, *payload.mutable_expected());
  return payload;
}

// The gray release in the state; without a name if there is none.
Task<Result<GrayRelease>> stored_gray_release(ServiceContext& services, const RequestContext& ctx,
                                              const ConfigAddress& address, std::string_view name) {
  CO_TRY(const auto releases,
         co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
           return queries.list_gray_releases(address.to_string(), false, {});
         }));
  const auto gray = std::ranges::find(releases, name, &GrayRelease::name);
  if (gray == releases.end()) co_return GrayRelease{};
  co_return *gray;
}

// Returns the other configs whose gray releases change together with this one. The caller needs the permission to
// publish for all of them, unless the change `only_stops`: each team can stop what harms its instances.
Result<std::vector<ConfigAddress>> authorize_others(ServiceContext& services, const RequestContext& ctx,
                                                    AuditAction action, const GrayRelease& gray, bool only_stops) {
  std::vector<ConfigAddress> others;
  for (const std::string& other : gray.grouped_configs) {
    others.push_back(ConfigAddress::from_parts(split_config_address(other)));
    if (only_stops) continue;
    TRYV(mask_denial_as_not_found(authorize(services, ctx, Permission::publish, action, others.back()),
                                  errors::GrayHasConfigsOfOthers{.name = gray.name}));
  }
  return others;
}

bool only_pauses(const RequestContext& ctx, const GrayChange& change) {
  return change.paused == true && !change.content && !change.format && !change.rule && !change.share &&
         !change.comment && !change.steps && ctx.emergency_reason.empty();
}

void keep_readable_configs(const RequestContext& ctx, std::vector<std::string>& addresses) {
  std::erase_if(addresses, [&](const std::string& address) {
    return !ctx.caller->has_permission(Permission::read, ConfigAddress::from_parts(split_config_address(address)));
  });
}

// Before more instances get the gray releases of these configs: checks their contents like a publish, because schemas
// and refused warnings may have changed since. Returns the value for `schemas` of the command, without which the log
// refuses it after a change of a schema.
Task<Result<Revision>> check_gray_contents(ServiceContext& services, const RequestContext& ctx,
                                           const std::vector<ConfigAddress>& addresses, std::string_view name,
                                           WarningsByAddress& warnings) {
  const Revision schemas = services.schemas->latest_revision;
  for (const ConfigAddress& address : addresses) {
    const ReleasePtr gray = find_gray(services, address, name);
    if (!gray) continue;
    ContentPolicy policy = make_content_policy(services, address, gray->is_secret);
    // For every caller: all readers of the gray release see why a step has failed.
    policy.redact_errors = gray->is_secret || is_secret(services, address);
    const std::string& content = read_content_for_validation(ctx, *gray, policy);
    CO_TRY(ContentCheckResult check_result,
           co_await check_content_async(services, ctx, policy, gray->format, content, address.name));
    if (!gray->is_secret) warnings[address.to_string()] = std::move(check_result.warnings);
  }
  co_return schemas;
}

// Promotes or abandons it, with the gray releases that change together with it.
Task<Result<log::Outcome>> propose_end(ServiceContext& services, const RequestContext& ctx,
                                       const ConfigAddress& address, const log::EndGrayRelease& end,
                                       WarningsByAddress& warnings) {
  const AuditAction action = end.promote() ? AuditAction::gray_promote : AuditAction::gray_abandon;
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  do {
    CO_TRY(const GrayRelease gray, co_await stored_gray_release(services, ctx, address, end.name()));
    CO_TRY(std::vector<ConfigAddress> addresses, authorize_others(services, ctx, action, gray, !end.promote()));
    log::Command command;
    log::EndGrayRelease& payload = *command.mutable_end_gray_release();
    payload = end;
    for (const ConfigAddress& other : addresses)
      to_proto(other, *payload.add_linked_configs());
    if (end.promote()) {
      addresses.insert(addresses.begin(), address);
      CO_TRY(const Revision schemas, co_await check_gray_contents(services, ctx, addresses, end.name(), warnings));
      payload.set_schema_revision(schemas);
    }
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  co_return outcome;
}

// For secret configs the stored size and checksums are those of the encrypted bytes. Replaces them by those of the
// content, if authorize_metadata_reveal() the caller.
void redact_gray_release(const ServiceContext& services, const RequestContext& ctx, GrayRelease& release) {
  if (release.secret) {
    const ConfigAddress address = ConfigAddress::from_parts(split_config_address(release.address));
    const ReleasePtr gray =
        authorize_metadata_reveal(ctx, address) ? find_gray(services, address, release.name) : nullptr;
    const bool is_visible = gray && gray->revision == release.content_revision;
    release.size = is_visible ? gray->content.size() : 0;
    release.md5 = is_visible ? gray->md5 : "";
    release.sha256 = is_visible ? gray->sha256 : "";
  }
  keep_readable_configs(ctx, release.grouped_configs);
  release.steps.encrypted_guard.clear();
  if (!ctx.caller->has_permission(Permission::publish,
                                  ConfigAddress::from_parts(split_config_address(release.address))))
    release.steps.prometheus_url = release.steps.query = release.steps.webhook_url = "";
}

}  // namespace

Task<Result<GrayChangeResult>> put_gray_release(ServiceContext& services, const RequestContext& ctx,
                                                GrayChange change) {
  const ConfigAddress& address = change.address;
  CO_TRYV(authorize(services, ctx, Permission::publish, AuditAction::gray_change, address));
  CO_TRYV(validate_gray_name(change.name));
  CO_TRYV(validate_text_field(services.limits, change.comment.value_or(""), "comment"));
  if (change.content) CO_TRYV(validate_content_size(services.limits, *change.content, address.name));
  if (change.rule) {
    CO_TRY(change.rule, normalize_gray_rule(*change.rule));
  }
  std::optional<UrgentScope> urgent;
  if (change.paused == true && !change.content) urgent.emplace(ctx);
  GrayChangeResult changed;
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  const std::optional<GraySteps> requested_steps = change.steps;
  do {
    CO_TRY(const GrayRelease gray, co_await stored_gray_release(services, ctx, address, change.name));
    change.steps = requested_steps;  // an earlier attempt has encrypted their guard
    CO_TRYV(prepare_steps(services, gray.steps, change));
    CO_TRYV(co_await check_resumed_steps(services, ctx, change, gray));
    if (change.content || change.rule || final_share(change, gray) > final_share({}, gray)) {
      const GrayRule rule = change.rule.value_or(gray.rule);
      CO_TRYV(co_await check_gray_coverage(services, ctx, address, rule, final_share(change, gray)));
    }
    CO_TRY(log::Command command, co_await make_gray_command(services, ctx, change, changed.warnings));
    log::PutGrayRelease& payload = *command.mutable_put_gray_release();
    CO_TRY(std::vector<ConfigAddress> addresses,
           authorize_others(services, ctx, AuditAction::gray_change, gray, only_pauses(ctx, change)));
    for (const ConfigAddress& other : addresses)
      to_proto(other, *payload.add_linked_configs());
    if (change.rule || change.share.value_or(0) > gray.rule.slot_count()) {
      if (!change.content) addresses.insert(addresses.begin(), address);
      WarningsByAddress accepted;
      CO_TRY(const Revision schemas, co_await check_gray_contents(services, ctx, addresses, change.name, accepted));
      payload.set_schema_revision(schemas);
    }
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  CO_TRYV(outcome);
  changed.created = outcome->created();
  changed.replayed = outcome->is_duplicate();
  if (ctx.dry_run) co_return changed;
  CO_TRY(changed.release, co_await stored_gray_release(services, ctx, address, change.name));
  if (changed.release.name.empty()) co_return gray_not_found_error(address, change.name);  // it was ended meanwhile
  redact_gray_release(services, ctx, changed.release);
  co_return changed;
}

Task<bool> selects_no_instance(ServiceContext& services, const RequestContext& ctx, std::vector<std::string> addresses,
                               std::string name) {
  constexpr int kMaxPages = 100;
  const RequestContext short_ctx = with_short_fan_out_deadline(services, ctx);
  int pages = 0;
  bool knows_any = false;
  for (const std::string& address : addresses) {
    const ConfigAddress config = ConfigAddress::from_parts(split_config_address(address));
    const Result<GrayRelease> gray = co_await stored_gray_release(services, short_ctx, config, name);
    if (!gray || (gray->rule.slots.empty() && gray->steps.instances > 0)) co_return false;
    InstanceQueryRange range{.address = address};
    do {
      const auto page = co_await list_instances(services, short_ctx, range, PageRequest::kMaxLimit);
      if (!page || page->is_incomplete() || ++pages > kMaxPages) co_return false;
      for (const ClientInstance& entry : page->items) {
        const ReleasePtr resolved = services.view.find(address, entry.identity);
        if (resolved && resolved->gray_name == name) co_return false;
        knows_any = true;
      }
      range.cursor = page->next_cursor;
    } while (!range.cursor.empty());
  }
  co_return knows_any;
}

Task<Result<PublishResult>> promote_gray_release(ServiceContext& services, const RequestContext& ctx,
                                                 const ConfigAddress& address, std::string name, std::string comment,
                                                 std::optional<ExpectedRevision> expected) {
  CO_TRYV(authorize(services, ctx, Permission::publish, AuditAction::gray_promote, address));
  CO_TRYV(validate_text_field(services.limits, comment, "comment"));
  WarningsByAddress warnings;
  const log::EndGrayRelease end = make_end_gray_command(address, std::move(name), std::move(comment), expected, true);
  CO_TRY(log::Outcome outcome, co_await propose_end(services, ctx, address, end, warnings));
  PublishResult change = to_publish_result(services, ctx, std::move(outcome), std::move(warnings));
  for (PublishedConfig& entry : change.shadowed_by_gray)
    std::erase(entry.gray_releases, end.name());
  co_return change;
}

Task<Result<PublishResult>> abandon_gray_release(ServiceContext& services, const RequestContext& ctx,
                                                 const ConfigAddress& address, std::string name, std::string comment,
                                                 std::optional<ExpectedRevision> expected) {
  const UrgentScope urgent(ctx);
  CO_TRYV(authorize(services, ctx, Permission::publish, AuditAction::gray_abandon, address));
  CO_TRYV(validate_text_field(services.limits, comment, "comment"));
  WarningsByAddress none;
  const log::EndGrayRelease end = make_end_gray_command(address, std::move(name), std::move(comment), expected, false);
  CO_TRY(log::Outcome outcome, co_await propose_end(services, ctx, address, end, none));
  PublishResult change = to_publish_result(services, ctx, std::move(outcome));
  keep_readable_configs(ctx, change.other_gray_release_addresses);
  co_return change;
}

Task<Result<Revision>> check_gray_step(ServiceContext& services, std::string address, std::string name) {
  CO_TRY(const RequestContext ctx, co_await make_system_context(services));
  const UrgentScope urgent(ctx);  // the thread that waits for this also stops the gray releases that fail
  std::vector<ConfigAddress> addresses{ConfigAddress::from_parts(split_config_address(address))};
  CO_TRY(const GrayRelease gray, co_await stored_gray_release(services, ctx, addresses.front(), name));
  if (gray.name.empty()) co_return gray_not_found_error(addresses.front(), name);
  for (const std::string& other : gray.grouped_configs)
    addresses.push_back(ConfigAddress::from_parts(split_config_address(other)));
  const identity::CallerPtr author =
      services.user_directory->find_caller_by_name(gray.steps_actor, services.clock.wall_time());
  for (const ConfigAddress& entry : addresses) {
    if (author && author->has_permission(Permission::publish, entry)) continue;
    co_return fail(errors::GrayStepsOwnerMayNotPublish{.user = gray.steps_actor});
  }
  WarningsByAddress accepted;
  co_return co_await check_gray_contents(services, ctx, addresses, name, accepted);
}

Task<Result<std::vector<GrayRelease>>> list_gray_releases(ServiceContext& services, const RequestContext& ctx,
                                                          std::string address, bool is_prefix) {
  const ConfigAddressParts scope = split_config_address(address);
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::gray_list, scope.environment,
                                 scope.application));
  CO_TRY(auto found, co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
           return queries.list_gray_releases(address, is_prefix, make_visibility_filter(ctx, Permission::read));
         }));
  if (!can_list_secret_configs(*ctx.caller)) {
    std::erase_if(found, [](const GrayRelease& entry) { return entry.secret; });
    for (GrayRelease& entry : found) {  // The other configs of a group can be secret, and its problem can name one.
      if (!entry.grouped_configs.empty()) entry.problem.clear();
      entry.grouped_configs.clear();
    }
  }
  for (GrayRelease& entry : found)
    redact_gray_release(services, ctx, entry);
  co_return found;
}

Result<ReleasePtr> read_gray_release(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                                     std::string_view name, Recipient recipient) {
  TRYV(authorize(services, ctx, name == "main" ? Permission::read : Permission::read_draft, AuditAction::config_read,
                 address));
  ReleasePtr release = name == "main" ? services.view.find(address.to_string()) : find_gray(services, address, name);
  if (!release && name != "main") return gray_not_found_error(address, name);
  return reveal_release(services, ctx, inherit_secret_flag(services, std::move(release)), recipient);
}

}  // namespace cc::service
