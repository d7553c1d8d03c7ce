#include "server/service/gray/gray.h"

#include <algorithm>
#include <utility>

#include "documents/formats/format.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/cluster/cluster_instances.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/gray/errors.h"
#include "server/service/gray/gray_guard.h"
#include "server/service/gray/rollouts.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/sealing/sealed_values_in_text.h"
#include "store/state/errors.h"
#include "store/state/refusal.h"

namespace cc::service {
namespace {

std::unexpected<Error> no_gray_release(const ConfigKey& key, std::string_view name) {
  return fail(errors::GrayReleaseNotFound{.key = key.to_string(), .name = name});
}

ReleasePtr find_gray(const Context& context, const ConfigKey& key, std::string_view name) {
  const ReleasePtr published = context.view.find(key.to_string());
  return published && published->gray ? published->gray->find(name) : nullptr;
}

Result<> check_steps(const GraySteps& steps, const Limits& limits) {
  constexpr std::size_t kMaxSteps = 50;
  constexpr std::chrono::milliseconds kShortest = std::chrono::seconds(1), kLongest = std::chrono::hours(24 * 90);
  if (steps == GraySteps()) return {};
  if (steps.shares.size() > kMaxSteps) return fail(errors::GrayTooManySteps{.limit = kMaxSteps});
  if (std::ranges::adjacent_find(steps.shares, std::ranges::greater_equal()) != steps.shares.end())
    return fail(errors::GrayStepsNotIncreasing{});
  if (!steps.goes_on()) return fail(errors::GrayStepsMissing{});
  if (steps.every < kShortest || steps.every > kLongest) return fail(errors::InvalidGrayStepDuration{});
  if (!steps.prometheus.empty() && !steps.webhook.empty()) return fail(errors::GrayGuardAmbiguous{});
  if (steps.prometheus.empty() != steps.query.empty()) return fail(errors::GrayGuardQueryIncomplete{});
  if (std::max({steps.prometheus.size(), steps.query.size(), steps.webhook.size()}) > limits.comment)
    return fail(errors::GrayGuardTooLong{.limit = limits.comment});
  return {};
}

}  // namespace

Result<> prepare_steps(const Context& context, const GraySteps& before, GrayChange& change) {
  if (!change.steps) return {};
  TRYV(check_steps(*change.steps, context.limits));
  return seal_guard(context, before, change.guard_token, *change.steps);
}

std::uint32_t last_share(const GrayChange& change, const GrayRelease& before) {
  const GraySteps& steps = change.steps ? *change.steps : before.steps;
  if (!steps.shares.empty()) return steps.shares.back();
  const bool has_members = !(change.rule ? *change.rule : before.rule).members.empty();
  const std::uint32_t share = before.rule.share();
  return change.share.value_or(share != 0 || has_members ? share : kSlots);
}

void put(const GrayChange& change, log::PutGrayRelease& into) {
  into.set_name(change.name);
  if (change.rule) {
    auto& rule = *into.mutable_rule();
    for (const std::string& label : change.rule->labels)
      rule.add_labels(label);
    for (const std::string& address : change.rule->addresses)
      rule.add_addresses(address);
    for (const std::string& member : change.rule->members)
      rule.add_members(member);
  }
  if (change.share) into.set_share(*change.share);
  if (change.comment) into.set_comment(*change.comment);
  if (change.steps) into.set_steps(to_text(*change.steps));
  if (change.held) into.set_held(*change.held);
}

namespace {

// Encrypts values again that the author has seen decrypted, in the gray release or in the published release, and
// refuses others in clear. The values of the published release are encrypted first, so that the second step detects
// secrets that were added in clear to the gray release.
Task<Result<>> seal_values_again(Context& context, const Call& call, const GrayChange& change, Format format,
                                 std::string& content) {
  const ReleasePtr gray = find_gray(context, change.key, change.name);
  if (!context.keyring || !gray || !gray->with_values) co_return Result<>{};
  const auto seal = [&, keyring = context.keyring,
                     published = context.view.find(change.key.to_string())](const Deadline& until) -> Result<> {
    if (!check_format(format, content)) return {};  // invalid content is refused later
    TRY(content, seal_values_of(*keyring, call, *published, format, content, sealing::PlaintextPolicy::taken, until));
    TRY(content, seal_values_of(*keyring, call, *gray, format, content, in_clear(change.force), until));
    return {};
  };
  co_return co_await on_worker(context, call, Work::parse, seal);
}

Task<Result<>> put_gray_content(Context& context, const Call& call, const GrayChange& change, log::PutGrayRelease& into,
                                std::vector<lint::Problem>& warnings) {
  const ConfigKey& key = change.key;
  const bool secret = is_secret(context, key);
  std::string content = *change.content;
  if (!change.may_be_empty) CO_TRYV(check_not_emptied(context, key, content));
  if (secret) CO_TRYV(check_not_masked(content, key.name));
  const Format format = change.format.value_or(format_of(context, key, content));
  CO_TRYV(co_await seal_values_again(context, call, change, format, content));
  CO_TRY(CheckedContent sums, co_await check_and_seal(context, call, content_policy(context, key, secret), key.name,
                                                      format, content, in_clear(change.force)));
  warnings = std::move(sums.warnings);
  log::PublishConfigs::One& one = *into.mutable_content();
  one.set_format(std::string(to_string(format)));
  put_content(context.keyring.get(), key, secret, std::move(content), std::move(sums), one);
  co_return Result<>{};
}

Task<Result<log::Command>> command_of(Context& context, const Call& call, const GrayChange& change,
                                      std::vector<lint::Problem>& warnings) {
  log::Command command;
  log::PutGrayRelease& what = *command.mutable_put_gray_release();
  put(change.key, *what.mutable_key());
  put(change, what);
  if (change.expected) put(*change.expected, *what.mutable_expected());
  if (change.content) CO_TRYV(co_await put_gray_content(context, call, change, what, warnings));
  co_return command;
}

// The log refuses new steps where changes need approvals. Existing steps must not be resumed either: the log would
// refuse each attempt of the leader.
Task<Result<>> check_resumed_steps(Context& context, const Call& call, const GrayChange& change,
                                   const GrayRelease& gray) {
  if (call.emergency.empty() || change.held.value_or(true) || change.steps) co_return Result<>{};
  if (!gray.steps.goes_on()) co_return Result<>{};
  co_return co_await query_state(context, call, Work::query, [&](const state::Queries& queries) -> Result<> {
    log::Command next;
    next.set_time_ms(context.clock.wall().time_since_epoch().count());
    log::StepGrayRelease& step = *next.mutable_step_gray_release();
    put(change.key, *step.mutable_key());
    step.set_name(change.name);
    step.set_revision(gray.revision);
    const auto allowed = queries.check_command(next.SerializeAsString());
    if (allowed || !state::lacks_approvals(allowed.error())) return {};
    return fail(errors::GrayStepsNeedApprovals{.environment = change.key.environment, .name = change.name});
  });
}

log::EndGrayRelease end_of(const ConfigKey& key, std::string name, std::string comment,
                           const std::optional<Expected>& expected, bool promote) {
  log::EndGrayRelease what;
  put(key, *what.mutable_key());
  what.set_name(std::move(name));
  what.set_promote(promote);
  what.set_comment(std::move(comment));
  if (expected) put(*expected, *what.mutable_expected());
  return what;
}

// The gray release in the state; without a name if there is none.
Task<Result<GrayRelease>> stored_gray_release(Context& context, const Call& call, const ConfigKey& key,
                                              std::string_view name) {
  CO_TRY(const auto all, co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
           return queries.gray_releases(key.to_string(), false, {});
         }));
  const auto gray = std::ranges::find(all, name, &GrayRelease::name);
  if (gray == all.end()) co_return GrayRelease{};
  co_return *gray;
}

// Returns the other configs whose gray releases change together with this one. The caller needs the permission to
// publish for all of them, unless the change `only_stops`: each team can stop what harms its instances.
Result<std::vector<ConfigKey>> authorize_others(Context& context, const Call& call, AuditAction action,
                                                const GrayRelease& gray, bool only_stops) {
  std::vector<ConfigKey> others;
  for (const std::string& other : gray.together_with) {
    others.push_back(ConfigKey::of(parts_of(other)));
    if (only_stops) continue;
    TRYV(hide_refusal(authorize(context, call, Permission::publish, action, others.back()),
                      errors::GrayHasConfigsOfOthers{.name = gray.name}));
  }
  return others;
}

bool only_pauses(const Call& call, const GrayChange& change) {
  return change.held == true && !change.content && !change.format && !change.rule && !change.share && !change.comment &&
         !change.steps && call.emergency.empty();
}

void keep_readable_configs(const Call& call, std::vector<std::string>& keys) {
  std::erase_if(
      keys, [&](const std::string& key) { return !call.caller->may(Permission::read, ConfigKey::of(parts_of(key))); });
}

// Before more instances get the gray releases of these configs: checks their contents like a publish, because schemas
// and refused warnings may have changed since. Returns the value for `schemas` of the command, without which the log
// refuses it after a change of a schema.
Task<Result<Revision>> check_gray_contents(Context& context, const Call& call, const std::vector<ConfigKey>& keys,
                                           std::string_view name, Warnings& warnings) {
  const Revision schemas = context.schemas->newest;
  for (const ConfigKey& key : keys) {
    const ReleasePtr gray = find_gray(context, key, name);
    if (!gray) continue;
    ContentPolicy policy = content_policy(context, key, gray->secret);
    // For every caller: all readers of the gray release see why a step has failed.
    policy.hidden = gray->secret || is_secret(context, key);
    const std::string& content = open_for_check(call, *gray, policy);
    CO_TRY(CheckedContent sums, co_await check_content_async(context, call, policy, gray->format, content, key.name));
    if (!gray->secret) warnings[key.to_string()] = std::move(sums.warnings);
  }
  co_return schemas;
}

// Promotes or abandons it, with the gray releases that change together with it.
Task<Result<log::Outcome>> propose_end(Context& context, const Call& call, const ConfigKey& key,
                                       const log::EndGrayRelease& end, Warnings& warnings) {
  const AuditAction action = end.promote() ? AuditAction::gray_promote : AuditAction::gray_abandon;
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  do {
    CO_TRY(const GrayRelease gray, co_await stored_gray_release(context, call, key, end.name()));
    CO_TRY(std::vector<ConfigKey> keys, authorize_others(context, call, action, gray, !end.promote()));
    log::Command command;
    log::EndGrayRelease& what = *command.mutable_end_gray_release();
    what = end;
    for (const ConfigKey& other : keys)
      put(other, *what.add_others());
    if (end.promote()) {
      keys.insert(keys.begin(), key);
      CO_TRY(const Revision schemas, co_await check_gray_contents(context, call, keys, end.name(), warnings));
      what.set_schemas(schemas);
    }
    outcome = co_await propose(context, call, std::move(command));
  } while (co_await retry.must_retry(context, call, outcome));
  co_return outcome;
}

// For secret configs the stored size and checksums are those of the encrypted bytes. Replaces them by those of the
// content, if lists_secrets_for() the caller.
void show_sums(const Context& context, const Call& call, GrayRelease& release) {
  if (release.secret) {
    const ConfigKey key = ConfigKey::of(parts_of(release.key));
    const ReleasePtr gray = lists_secrets_for(call, key) ? find_gray(context, key, release.name) : nullptr;
    const bool shown = gray && gray->revision == release.content_revision;
    release.size = shown ? gray->content.size() : 0;
    release.md5 = shown ? gray->md5 : "";
    release.sha256 = shown ? gray->sha256 : "";
  }
  keep_readable_configs(call, release.together_with);
  release.steps.sealed_guard.clear();
  if (!call.caller->may(Permission::publish, ConfigKey::of(parts_of(release.key))))
    release.steps.prometheus = release.steps.query = release.steps.webhook = "";
}

}  // namespace

Task<Result<ChangedGray>> put_gray_release(Context& context, const Call& call, GrayChange change) {
  const ConfigKey& key = change.key;
  CO_TRYV(authorize(context, call, Permission::publish, AuditAction::gray_change, key));
  CO_TRYV(check_gray_name(change.name));
  CO_TRYV(check_text(context.limits, change.comment.value_or(""), "comment"));
  if (change.content) CO_TRYV(check_size(context.limits, *change.content, key.name));
  if (change.rule) CO_TRYV(check_rule(*change.rule));
  ChangedGray changed;
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  const std::optional<GraySteps> given_steps = change.steps;
  do {
    CO_TRY(const GrayRelease gray, co_await stored_gray_release(context, call, key, change.name));
    change.steps = given_steps;  // an earlier attempt has encrypted their guard
    CO_TRYV(prepare_steps(context, gray.steps, change));
    CO_TRYV(co_await check_resumed_steps(context, call, change, gray));
    if (change.content || change.rule || last_share(change, gray) > last_share({}, gray)) {
      const GrayRule rule = change.rule.value_or(gray.rule);
      CO_TRYV(co_await check_reach(context, call, key, rule, last_share(change, gray)));
    }
    CO_TRY(log::Command command, co_await command_of(context, call, change, changed.warnings));
    log::PutGrayRelease& what = *command.mutable_put_gray_release();
    CO_TRY(std::vector<ConfigKey> keys,
           authorize_others(context, call, AuditAction::gray_change, gray, only_pauses(call, change)));
    for (const ConfigKey& other : keys)
      put(other, *what.add_others());
    if (change.rule || change.share.value_or(0) > gray.rule.share()) {
      if (!change.content) keys.insert(keys.begin(), key);
      Warnings accepted;
      CO_TRY(const Revision schemas, co_await check_gray_contents(context, call, keys, change.name, accepted));
      what.set_schemas(schemas);
    }
    outcome = co_await propose(context, call, std::move(command));
  } while (co_await retry.must_retry(context, call, outcome));
  CO_TRYV(outcome);
  changed.created = outcome->created();
  changed.repeated = outcome->repeated_request();
  if (call.dry_run) co_return changed;
  CO_TRY(changed.release, co_await stored_gray_release(context, call, key, change.name));
  if (changed.release.name.empty()) co_return no_gray_release(key, change.name);  // it was ended meanwhile
  show_sums(context, call, changed.release);
  co_return changed;
}

Task<bool> selects_no_instance(Context& context, const Call& call, std::vector<std::string> keys, std::string name) {
  constexpr int kMaxPages = 100;
  const Call brief = with_short_deadline(context, call);
  int pages = 0;
  bool knows_any = false;
  for (const std::string& key : keys) {
    const ConfigKey config = ConfigKey::of(parts_of(key));
    const Result<GrayRelease> gray = co_await stored_gray_release(context, brief, config, name);
    if (!gray || (gray->rule.slots.empty() && gray->steps.instances > 0)) co_return false;
    InstanceRange range{.key = key};
    do {
      const auto page = co_await list_instances(context, brief, range, PageRequest::kMaxItems);
      if (!page || page->may_lack_instances() || ++pages > kMaxPages) co_return false;
      for (const Instance& each : page->items) {
        const ReleasePtr given = context.view.find(key, each.who);
        if (given && given->gray_name == name) co_return false;
        knows_any = true;
      }
      range.after = page->next;
    } while (!range.after.empty());
  }
  co_return knows_any;
}

Task<Result<Change>> promote_gray_release(Context& context, const Call& call, const ConfigKey& key, std::string name,
                                          std::string comment, std::optional<Expected> expected) {
  CO_TRYV(authorize(context, call, Permission::publish, AuditAction::gray_promote, key));
  CO_TRYV(check_text(context.limits, comment, "comment"));
  Warnings warnings;
  const log::EndGrayRelease end = end_of(key, std::move(name), std::move(comment), expected, true);
  CO_TRY(log::Outcome outcome, co_await propose_end(context, call, key, end, warnings));
  Change change = change_of(context, call, std::move(outcome), std::move(warnings));
  for (Published& each : change.would_be_hidden)
    std::erase(each.gray_releases, end.name());
  co_return change;
}

Task<Result<Change>> abandon_gray_release(Context& context, const Call& call, const ConfigKey& key, std::string name,
                                          std::string comment, std::optional<Expected> expected) {
  CO_TRYV(authorize(context, call, Permission::publish, AuditAction::gray_abandon, key));
  CO_TRYV(check_text(context.limits, comment, "comment"));
  Warnings none;
  const log::EndGrayRelease end = end_of(key, std::move(name), std::move(comment), expected, false);
  CO_TRY(log::Outcome outcome, co_await propose_end(context, call, key, end, none));
  Change change = change_of(context, call, std::move(outcome));
  keep_readable_configs(call, change.together_with);
  co_return change;
}

Task<Result<Revision>> check_gray_step(Context& context, std::string key, std::string name) {
  CO_TRY(const Call call, co_await system_call(context));
  std::vector<ConfigKey> keys{ConfigKey::of(parts_of(key))};
  CO_TRY(const GrayRelease gray, co_await stored_gray_release(context, call, keys.front(), name));
  if (gray.name.empty()) co_return no_gray_release(keys.front(), name);
  for (const std::string& other : gray.together_with)
    keys.push_back(ConfigKey::of(parts_of(other)));
  const identity::CallerPtr author = context.directory->find_by_name(gray.steps_by, context.clock.wall());
  for (const ConfigKey& each : keys) {
    if (author && author->may(Permission::publish, each)) continue;
    co_return fail(errors::GrayStepsOwnerMayNotPublish{.user = gray.steps_by});
  }
  Warnings accepted;
  co_return co_await check_gray_contents(context, call, keys, name, accepted);
}

Task<Result<std::vector<GrayRelease>>> list_gray_releases(Context& context, const Call& call, std::string key,
                                                          bool prefix) {
  const KeyParts place = parts_of(key);
  CO_TRYV(authorize_somewhere(context, call, Permission::read, AuditAction::gray_list, place.environment,
                              place.application));
  CO_TRY(auto found, co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
           return queries.gray_releases(key, prefix, visible_to(call, Permission::read));
         }));
  if (call.caller->kind == identity::Caller::Kind::anonymous) {
    std::erase_if(found, [](const GrayRelease& each) { return each.secret; });
    for (GrayRelease& each : found)
      each.together_with.clear();  // it can contain secret configs
  }
  for (GrayRelease& each : found)
    show_sums(context, call, each);
  co_return found;
}

Result<ReleasePtr> read_gray_release(Context& context, const Call& call, const ConfigKey& key, std::string_view name,
                                     Values values) {
  TRYV(authorize(context, call, name == "main" ? Permission::read : Permission::read_draft, AuditAction::config_read,
                 key));
  ReleasePtr release = name == "main" ? context.view.find(key.to_string()) : find_gray(context, key, name);
  if (!release && name != "main") return no_gray_release(key, name);
  if (values == Values::sealed && release && !release->secret) return release;
  return show(context, call, std::move(release));
}

}  // namespace cc::service
