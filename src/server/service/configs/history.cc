#include "server/service/configs/history.h"

#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/lint_and_schema_policy.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/history_source.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

// One side of a comparison, as the caller may see it.
struct Shown {
  std::string content;
  bool masked = false;
};

Result<Shown> look_at(const Call& call, const HistorySource& source, const ConfigKey& key, const ReleasePtr& published,
                      Side side) {
  if (side.kind == Side::Kind::draft) {
    TRY(Draft draft, source.draft(call, key, published && published->secret));
    return Shown{.content = std::move(draft.content), .masked = draft.md5.empty()};
  }
  ReleasePtr release = published;
  if (side.kind == Side::Kind::version) {
    TRY(auto found, source.release(key, side.version));
    release = std::move(found.value);
  }
  if (side.kind == Side::Kind::gray) {
    TRY(release, source.gray_content(key, side.revision));
  }
  if (!release || release->deleted) return Shown{};
  if (hides(call, *release)) return Shown{.content = {}, .masked = true};
  return Shown{.content = open_content(call, *release)};
}

// Checks a release that will be published again.
Task<Result<>> check_schemas_of(Context& context, const Call& call, ContentPolicy policy, const Release& release) {
  if (policy.schemas.empty()) co_return Result<>();
  co_return co_await on_worker(context, call, Work::parse, [&](const Deadline& until) {
    return check_schemas_of_rollback(call, policy, release, until);
  });
}

// If one side is masked, the two are not compared: otherwise a caller could verify a guess of the secret.
void mask(Sides& sides, bool before, bool after, bool same) {
  const std::string hidden = std::string(kMask) + "\n";
  if (before) sides.before = hidden;
  if (after) sides.after = before && !same ? std::string(kMask) + " (not compared)\n" : hidden;
}

}  // namespace

Result<Side> Side::parse(std::string_view text) {
  if (text == "draft") return Side{.kind = Kind::draft};
  if (text == "published") return Side{.kind = Kind::published};
  if (text.starts_with('@')) {
    const auto revision = parse_uint(text.substr(1), "a revision");
    if (!revision || !std::in_range<std::int64_t>(*revision)) return fail(errors::InvalidDiffSide{.text = text});
    return Side{.kind = Kind::gray, .revision = *revision};
  }
  const auto version = parse_uint(text, "a release");
  if (!version || *version == 0) {
    return fail(errors::InvalidDiffSide{.text = text});
  }
  return Side{.kind = Kind::version, .version = *version};
}

std::string Side::to_string() const {
  switch (kind) {
    case Kind::draft:
      return "draft";
    case Kind::published:
      return "published";
    case Kind::version:
      return fmt::format("{}", version);
    case Kind::gray:
      return fmt::format("@{}", revision);
  }
  std::unreachable();
}

Task<Result<Answer<Page<ReleaseInfo>>>> history(Context& context, const Call& call, const ConfigKey& key,
                                                PageRequest page) {
  CO_TRYV(authorize(context, call, Permission::read, AuditAction::config_history, key));
  CO_TRY(auto found, co_await query_history(context, call, Work::query,
                                            [&](const HistorySource& source) { return source.history(key, page); }));
  for (ReleaseInfo& info : found.value.items)
    hide_checksums(context, call, info);
  if (call.caller->kind == identity::Caller::Kind::anonymous)
    std::erase_if(found.value.items, [](const ReleaseInfo& info) { return info.secret; });
  co_return found;
}

Task<Result<std::vector<GrayContentInfo>>> gray_history(Context& context, const Call& call, const ConfigKey& key,
                                                        const std::vector<ReleaseInfo>& releases) {
  CO_TRYV(authorize(context, call, Permission::read, AuditAction::config_history, key));
  if (releases.empty()) co_return std::vector<GrayContentInfo>();
  co_return co_await query_history(context, call, Work::query, [&](const HistorySource& source) {
    return source.gray_contents(key, releases.back().version, releases.front().version);
  });
}

Task<Result<ReleasePtr>> read_gray_content(Context& context, const Call& call, const ConfigKey& key,
                                           Revision revision) {
  CO_TRYV(authorize(context, call, Permission::read_draft, AuditAction::config_read, key));
  CO_TRY(ReleasePtr found, co_await query_history(context, call, Work::query, [&](const HistorySource& source) {
           return source.gray_content(key, revision);
         }));
  co_return show(context, call, with_sealed_values(std::move(found)));
}

Task<Result<Sides>> contents(Context& context, const Call& call, const ConfigKey& key, Side before, Side after) {
  CO_TRYV(authorize(context, call, Permission::read, AuditAction::config_diff, key));
  const auto is_unpublished = [](Side side) { return side.kind == Side::Kind::draft || side.kind == Side::Kind::gray; };
  if (is_unpublished(before) || is_unpublished(after)) {
    CO_TRYV(authorize(context, call, Permission::read_draft, AuditAction::config_diff, key));
  }
  const ReleasePtr published = context.view.find(key.to_string());
  if (published && published->secret && call.caller->kind == identity::Caller::Kind::anonymous)
    CO_TRYV(authorize(context, call, Permission::reveal, AuditAction::config_diff, key));
  co_return co_await query_history(context, call, Work::query, [&](const HistorySource& source) -> Result<Sides> {
    TRY(Shown first, look_at(call, source, key, published, before));
    TRY(Shown second, look_at(call, source, key, published, after));
    Sides found{.before = std::move(first.content), .after = std::move(second.content)};
    mask(found, first.masked, second.masked, before == after);
    return found;
  });
}

Result<> check_schemas_of_rollback(const Call& call, ContentPolicy policy, const Release& release,
                                   const Deadline& until) {
  const std::string& content = open_for_check(call, release, policy);
  auto checked = check_schemas(policy, release.format, content,
                               errors::VersionOfConfig{.version = release.version, .name = release.key.name}, until);
  if (checked || checked.error().code == Code::timeout) return checked;
  std::vector<std::string> patterns;
  patterns.reserve(policy.schemas.size());
  for (const state::Schema* schema : policy.schemas)
    patterns.push_back(schema->pattern);
  return fail(std::move(checked).error().with_advice(errors::RollbackAgainstSchema{.patterns = patterns}));
}

Task<Result<Change>> roll_back(Context& context, const Call& call, const ConfigKey& key, Version to,
                               std::string comment, std::optional<Expected> expected) {
  CO_TRYV(authorize(context, call, Permission::publish, AuditAction::config_rollback, key));
  CO_TRYV(check_text(context.limits, comment, "comment"));
  CO_TRYV(take_as_published(context, call, key, expected));
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  do {
    log::Command command;
    log::RollBackConfig& rolling = *command.mutable_roll_back_config();
    put(key, *rolling.mutable_key());
    rolling.set_to_version(to);
    rolling.set_comment(comment);
    rolling.set_skip_unchanged(may_skip_unchanged(context, call, key));
    if (expected) put(*expected, *rolling.mutable_expected());
    const bool seals = context.keyring && is_secret(context, key);
    const ContentPolicy policy = content_policy(context, key, is_secret(context, key));
    if (context.archive != nullptr || seals || !policy.schemas.empty()) {
      auto old = co_await query_history(context, call, Work::query,
                                        [&](const HistorySource& source) { return source.release(key, to); });
      // The command contains the content when nodes no longer have it, or have it unencrypted and the config is secret
      // now.
      if (old && (seals || !policy.schemas.empty() || old->source != archive::Source::node)) {
        const Release& release = *old->value;
        CO_TRYV(co_await check_schemas_of(context, call, policy, release));
        log::PublishConfigs::One& archived = *rolling.mutable_archived();
        put_type(release, archived);
        put_content(context.keyring.get(), key, release.secret || is_secret(context, key),
                    open_for_check(call, release),
                    {.md5 = release.md5, .sha256 = release.sha256, .schemas = policy.newest_schema()}, archived);
        end_check(call);
        archived.set_secret(release.secret);
      }
    }
    outcome = co_await propose(context, call, std::move(command));
  } while (co_await retry.must_retry(context, call, outcome));
  CO_TRYV(outcome);
  co_return change_of(context, call, *std::move(outcome));
}

}  // namespace cc::service
