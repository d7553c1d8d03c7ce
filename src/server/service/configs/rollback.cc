#include "server/service/configs/rollback.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "model/rollout.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/lint_and_schema_policy.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/compare.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/history_source.h"
#include "server/service/configs/recent_changes.h"
#include "server/service/propose.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

using contract::RollbackTarget;

constexpr std::size_t kPreviewedConfigs = 1000, kPreviewedKeys = 50;
constexpr std::size_t kLargestPreviewed = 512u << 10, kPreviewedBytes = 8u << 20;  // of contents that are parsed

// One config of a rollback.
struct Reversal {
  ReleasePtr now;         // may be a tombstone
  ReleasePtr then;        // null: it did not exist
  Revision expected = 0;  // of the config; 0: it must not exist
  bool changed_since = false;
  ReleasePtr rollout{};  // the content of a running rollout that is undone, also if `then` is the published release

  bool is_secret() const { return now->secret || (then && then->secret); }
  bool is_hidden_from(const identity::Caller& caller) const { return is_secret() && !may_reveal(caller, now->key); }
  // Hidden contents are not compared: the result would confirm a guess.
  bool changes_for(const identity::Caller& caller) const {
    if (rollout) return true;
    if (!then || now->deleted) return then || !now->deleted;
    if (then->version == now->version) return false;
    return is_hidden_from(caller) || then->content != now->content || then->format != now->format;
  }
};

struct RollbackPlan {
  Revision revision = 0;  // of the view from which it was made
  std::vector<Reversal> configs{};
};

bool names_config(const RollbackTarget& target) {
  return std::ranges::count(target.place, '/') >= 3;
}

// Of the keys in the place; for a config its key.
std::string rollback_prefix(const RollbackTarget& target) {
  return target.place.empty() || names_config(target) ? target.place : target.place + '/';
}

bool is_in_place(const RollbackTarget& target, std::string_view key) {
  return names_config(target) ? key == target.place : key.starts_with(rollback_prefix(target));
}

// With tombstones.
std::vector<view::PackedPtr> newest_release_of(const Context& context, const std::string& key) {
  auto found = context.view.list(key, "", 1, view::Tombstones::include);
  std::erase_if(found, [&](const view::PackedPtr& each) { return each->key() != key; });
  return found;
}

// The content of the rollout of the config, if it runs and has begun after `at`; otherwise null.
ReleasePtr rollout_since(const Release& published, const contract::Moment& at) {
  if (!published.gray) return nullptr;
  for (const ReleasePtr& content : published.gray->contents()) {
    if (start_of_rollout(content->gray_name) && !was_published_at(*content, at)) return content;
  }
  return nullptr;
}

Result<> add_reversal(const Limits& limits, Reversal reversal, std::uint64_t& bytes, RollbackPlan& plan) {
  bytes += reversal.then ? reversal.then->content.size() : 0;
  if (bytes > limits.transfer) {
    return fail(errors::RollbackTooLarge{.limit = format_size(limits.transfer)},
                boost::json::serialize(boost::json::object{{"limit_bytes", limits.transfer}}));
  }
  plan.configs.push_back(std::move(reversal));
  return {};
}

Result<ReleasePtr> release_or_none(const HistorySource& source, const ConfigKey& key, Version version) {
  if (version == 0) return nullptr;
  TRY(auto found, source.release(key, version));
  return std::move(found.value);
}

Result<> require_readable(Context& context, const Call& call, Revision revision,
                          const std::vector<state::ConfigChange>& changes) {
  const auto is_readable = [&](const state::ConfigChange& change) {
    const KeyParts place = parts_of(change.after.key_text);
    return call.caller->may(Permission::read, place.environment, place.application);
  };
  if (changes.empty()) return fail(errors::RevisionWithoutVisibleChange{.revision = revision});
  const auto hidden = std::ranges::find_if_not(changes, is_readable);
  if (hidden == changes.end()) return {};
  const auto refused = authorize(context, call, Permission::publish, AuditAction::config_rollback,
                                 ConfigKey::of(parts_of(hidden->after.key_text)));
  if (std::ranges::none_of(changes, is_readable))
    TRYV(hide_refusal(refused, errors::RevisionWithoutVisibleChange{.revision = revision}));
  return fail(errors::RevisionHasHiddenConfigs{.revision = revision});
}

Task<Result<RollbackPlan>> plan_for_revision(Context& context, const Call& call, const RollbackTarget& target) {
  const std::string prefix = rollback_prefix(target);
  std::vector<state::ConfigChange> changes;
  std::vector<GrayRelease> rolling_out;  // the part of the revision that has no releases yet
  bool is_complete = false;
  CO_TRYV(co_await query_state(context, call, Work::query, [&](const state::Queries& queries) -> Result<> {
    TRY(changes, queries.changes_in(target.revision));
    TRY(const std::uint64_t made, queries.releases_made_in(target.revision, prefix));
    const KeyParts place = parts_of(prefix);
    std::erase_if(changes, [&](const state::ConfigChange& change) {
      const KeyParts parts = parts_of(change.after.key_text);
      return (!place.environment.empty() && parts.environment != place.environment) ||
             (!place.application.empty() && parts.application != place.application);
    });
    is_complete = changes.size() >= made;
    std::erase_if(changes, [&](const auto& change) { return !is_in_place(target, change.after.key_text); });
    TRY(rolling_out, queries.all_gray_releases());
    std::erase_if(rolling_out, [&](const GrayRelease& gray) {
      const KeyParts parts = parts_of(gray.key);
      return start_of_rollout(gray.name) != target.revision || !is_in_place(target, gray.key) ||
             !call.caller->may(Permission::read, parts.environment, parts.application);
    });
    return {};
  }));
  CO_TRYV(require_readable(context, call, target.revision, changes));
  if (!is_complete) co_return fail(errors::RevisionNotKept{.revision = target.revision});
  CO_TRYV(co_await await_consistency(context, call.session, call.deadline, {.min_revision = target.revision}));
  RollbackPlan plan{.revision = context.view.revision()};
  std::vector<view::PackedPtr> newest;
  for (const state::ConfigChange& change : changes) {
    const auto found = newest_release_of(context, change.after.key_text);
    if (found.empty()) co_return fail(errors::ConfigNotFound{.key = change.after.key_text});
    newest.push_back(found.front());
  }
  for (const GrayRelease& gray : rolling_out) {
    const ReleasePtr now = context.view.find(gray.key);
    if (ReleasePtr rollout = now && now->gray ? now->gray->find(gray.name) : nullptr)
      plan.configs.push_back({.now = now, .then = now, .expected = now->revision, .rollout = std::move(rollout)});
  }
  CO_TRYV(co_await query_history(context, call, Work::query, [&](const HistorySource& source) -> Result<> {
    std::uint64_t bytes = 0;
    for (std::size_t i = 0; i < changes.size(); ++i) {
      const ReleaseInfo& after = changes[i].after;
      Reversal reversal{.now = newest[i]->unpack(), .then = nullptr};
      // A restore has replaced the version with the previous number, which only the archive can have.
      Version version = changes[i].before;
      if (after.author != "restore") {
        TRY(version, source.version_at(reversal.now->key, Revision{target.revision - 1}));
      }
      TRY(reversal.then, release_or_none(source, reversal.now->key, version));
      const ReleaseInfo& replaced = target.force ? static_cast<const ReleaseInfo&>(*reversal.now) : after;
      reversal.expected = replaced.deleted ? 0 : replaced.revision;
      reversal.changed_since = reversal.now->revision != target.revision;
      TRYV(add_reversal(context.limits, std::move(reversal), bytes, plan));
    }
    return {};
  }));
  co_return plan;
}

Task<Result<RollbackPlan>> plan_for_place(Context& context, const Call& call, const RollbackTarget& target) {
  contract::Moment at;
  if (target.version == 0) {
    CO_TRY(at, contract::parse_moment(target.to));
    const auto* const revision = std::get_if<Revision>(&at);
    if (revision != nullptr ? *revision > context.view.revision() : std::get<Wall>(at) > context.clock.wall())
      co_return fail(errors::RollbackToFuture{.to = target.to});
  }
  RollbackPlan plan{.revision = context.view.revision()};
  const auto newest = names_config(target)
                          ? newest_release_of(context, target.place)
                          : context.view.list(rollback_prefix(target), "", std::numeric_limits<std::size_t>::max(),
                                              view::Tombstones::include);
  if (newest.empty()) co_return fail(errors::RollbackPlaceEmpty{.place = target.place});
  CO_TRYV(co_await query_history(context, call, Work::scan, [&](const HistorySource& source) -> Result<> {
    std::uint64_t bytes = 0;
    for (const view::PackedPtr& packed : newest) {
      if (source.until().passed()) return fail(errors::CompareTimeout{});
      const ReleasePtr now = packed->unpack();
      Version version = target.version;
      ReleasePtr rollout = rollout_since(*now, version == 0 ? at : contract::Moment(now->revision));
      if (version == 0) {
        if (!rollout && was_published_at(*now, at)) continue;
        TRY(version, source.version_at(now->key, at, HistorySource::Restores::refuse));
      }
      TRY(ReleasePtr then, release_or_none(source, now->key, version));
      Reversal reversal{.now = now,
                        .then = std::move(then),
                        .expected = now->deleted ? 0 : now->revision,
                        .rollout = std::move(rollout)};
      if (reversal.changes_for(*call.caller)) TRYV(add_reversal(context.limits, std::move(reversal), bytes, plan));
    }
    return {};
  }));
  co_return plan;
}

Task<Result<RollbackPlan>> plan_rollback(Context& context, const Call& call, const RollbackTarget& target,
                                         std::optional<Revision> previewed) {
  const int given = int{target.revision != 0} + int{!target.to.empty()} + int{target.version != 0};
  if (given != 1 || (target.revision == 0 && (target.place.empty() || target.force)) ||
      (target.version != 0 && !names_config(target)))
    co_return fail(errors::RollbackTargetInvalid{});
  if (target.place.empty()) {
    CO_TRYV(authorize_somewhere(context, call, Permission::read, AuditAction::config_rollback));
  } else {
    CO_TRYV(check_place(target.place, context.limits));
    const std::string prefix = rollback_prefix(target);
    const KeyParts place = parts_of(prefix);
    CO_TRYV(authorize(context, call, Permission::read, AuditAction::config_rollback, target.place, place.environment,
                      place.application));
  }
  if (previewed)
    CO_TRYV(co_await await_consistency(context, call.session, call.deadline, {.min_revision = *previewed}));
  if (target.revision != 0) co_return co_await plan_for_revision(context, call, target);
  co_return co_await plan_for_place(context, call, target);
}

Result<log::PublishConfigs::One> command_for_reversal(const Reversal& reversal, ContentPolicy policy,
                                                      const sealing::Keyring* keyring, const Deadline& until) {
  const ConfigKey& key = reversal.now->key;
  log::PublishConfigs::One one;
  put(key, *one.mutable_key());
  put(Expected(reversal.expected), *one.mutable_expected());
  if (!reversal.then) {
    one.set_remove(true);
    return one;
  }
  const Release& release = *reversal.then;
  one.set_format(std::string(to_string(release.format)));
  TRYV(check_schemas(policy, release.format, release.content,
                     errors::VersionOfConfig{.version = release.version, .name = key.name}, until));
  put_content(keyring, key, policy.secret, release.content,
              {.md5 = release.md5, .sha256 = release.sha256, .schemas = policy.newest_schema()}, one);
  // A config that has become secret stays secret.
  if (release.secret) one.set_secret(true);
  one.set_rolled_back_from(release.version);
  return one;
}

Task<Result<log::Outcome>> propose_rollback(Context& context, const Call& call, const contract::Rollback& wanted,
                                            const RollbackPlan& plan) {
  const RollbackTarget& target = wanted.target;
  log::Command command;
  log::PublishConfigs& publishing = *command.mutable_publish_configs();
  publishing.set_comment(wanted.comment);
  publishing.set_action(std::string(to_string(AuditAction::config_rollback)));
  const auto require_unchanged = [&](std::string text, bool is_prefix) {
    log::PublishConfigs::Read& read = *publishing.add_reads();
    read.set_text(std::move(text));
    read.set_prefix(is_prefix);
    read.set_revision(wanted.previewed.value_or(plan.revision));
  };
  if (target.revision == 0) require_unchanged(rollback_prefix(target), !names_config(target));
  std::vector<ContentPolicy> policies;  // copies, since the view may only be used on this thread
  for (const Reversal& reversal : plan.configs) {
    const ConfigKey& key = reversal.now->key;
    CO_TRYV(authorize(context, call, reversal.then ? Permission::publish : Permission::remove,
                      AuditAction::config_rollback, key));
    policies.push_back(content_policy(context, key, reversal.is_secret()));
    policies.back().hidden = reversal.is_hidden_from(*call.caller);
    if (target.revision != 0 && wanted.previewed) require_unchanged(reversal.now->key_text, false);
  }
  CO_TRYV(
      co_await on_worker(context, call, Work::parse, [&, keyring = context.keyring](const Deadline& until) -> Result<> {
        for (std::size_t i = 0; i < policies.size(); ++i) {
          TRY(*publishing.add_configs(),
              command_for_reversal(plan.configs[i], std::move(policies[i]), keyring.get(), until));
        }
        return {};
      }));
  skip_unchanged(context, call, publishing);
  auto outcome = co_await propose(context, call, std::move(command));
  const bool force_helps = !target.force && std::ranges::any_of(plan.configs, &Reversal::changed_since);
  if (!outcome && outcome.error().code == Code::conflict && force_helps)
    co_return fail(std::move(outcome).error().with_advice(errors::RollbackWithForce{}));
  co_return outcome;
}

void summarize_plan(const identity::Caller& caller, const RollbackPlan& plan, contract::RollbackPreview& preview) {
  std::size_t room = kPreviewedBytes;
  for (const Reversal& reversal : plan.configs) {
    if (!reversal.changes_for(caller) || ++preview.config_count > kPreviewedConfigs) continue;
    const Release& now = *reversal.now;
    const bool is_hidden = reversal.is_hidden_from(caller);
    contract::ConfigSummary& summary = preview.configs.emplace_back(summary_of_versions(
        now.key_text, now.deleted ? 0 : now.version, reversal.then ? reversal.then->version : 0, is_hidden));
    summary.changed_since = reversal.changed_since;
    if (is_hidden || now.deleted || !reversal.then) continue;
    const Release& undone = reversal.rollout && reversal.then->version == now.version ? *reversal.rollout : now;
    const std::size_t bytes = undone.content.size() + reversal.then->content.size();
    if (bytes > std::min(kLargestPreviewed, room)) continue;
    room -= bytes;
    summarize_keys(undone, *reversal.then, reversal.is_secret(), kPreviewedKeys, summary);
  }
}

}  // namespace

Task<Result<contract::RollbackPreview>> preview_rollback(Context& context, const Call& call, RollbackTarget target) {
  Call dry = call;
  dry.dry_run = true;
  CO_TRY(const RollbackPlan plan, co_await plan_rollback(context, dry, target, std::nullopt));
  contract::RollbackPreview preview{.revision = plan.revision};
  CO_TRYV(co_await on_worker(context, call, Work::parse, [&](const Deadline&) -> Result<> {
    summarize_plan(*call.caller, plan, preview);
    return {};
  }));
  for (contract::ConfigSummary& config : preview.configs) {
    if (config.right) config.gray_releases = gray_release_names(context, config.name);
  }
  const contract::Rollback wanted{.target = std::move(target)};
  if (auto outcome = co_await propose_rollback(context, dry, wanted, plan); !outcome)
    preview.refusal = std::move(outcome).error();
  co_return preview;
}

Task<Result<Change>> roll_back_configs(Context& context, const Call& call, contract::Rollback wanted) {
  const std::string prefix = rollback_prefix(wanted.target);
  const KeyParts place = parts_of(prefix);
  CO_TRYV(authorize_somewhere(context, call, Permission::publish, AuditAction::config_rollback, place.environment,
                              place.application));
  CO_TRYV(check_text(context.limits, wanted.comment, "comment"));
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  do {
    CO_TRY(const RollbackPlan plan, co_await plan_rollback(context, call, wanted.target, wanted.previewed));
    outcome = co_await propose_rollback(context, call, wanted, plan);
  } while (co_await retry.must_retry(context, call, outcome));
  CO_TRYV(outcome);
  co_return change_of(context, call, *std::move(outcome));
}

Task<Result<ChangeRequestDone>> open_rollback_request(Context& context, const Call& call,
                                                      contract::RollbackRequest wanted) {
  constexpr auto kAction = AuditAction::change_request_open;
  CO_TRYV(authorize_somewhere(context, call, Permission::edit_draft, kAction));
  CO_TRY(const RollbackPlan plan, co_await plan_rollback(context, call, wanted.target, wanted.previewed));
  ChangeRequestChange change{.title = std::move(wanted.title), .description = std::move(wanted.description)};
  if (!wanted.reviewers.empty()) change.reviewers = std::move(wanted.reviewers);
  for (const Reversal& reversal : plan.configs) {
    if (!reversal.changes_for(*call.caller)) continue;
    const ReleasePtr& then = reversal.then;
    if (reversal.now->revision > wanted.previewed.value_or(plan.revision))
      co_return fail(errors::RollbackPreviewOutdated{.key = reversal.now->key_text});
    WantedConfig& config = change.configs.emplace_back(
        WantedConfig{.key = reversal.now->key, .remove = !then, .expected = reversal.expected, .may_be_empty = true});
    // The mark lets it pass without steps. A deletion has no earlier version, so it names the one that it undoes.
    config.rolled_back_from = then ? then->version : reversal.now->version;
    if (!then) continue;
    // The author of a change request sees its contents.
    if (reversal.is_secret()) CO_TRYV(authorize(context, call, Permission::reveal, kAction, config.key));
    config.content = then->content;
    config.format = then->format;
    if (then->secret) config.secret = true;
  }
  co_return co_await put_change_request(context, call, std::move(change));
}

}  // namespace cc::service
