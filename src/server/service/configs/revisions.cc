#include "server/service/configs/revisions.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/lint_and_schema_policy.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/history_source.h"
#include "server/service/propose.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

Task<Result<std::vector<state::ConfigChange>>> changes_in(Context& context, const Call& call, Revision revision) {
  CO_TRY(auto changes, co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
           return queries.changes_in(revision);
         }));
  if (changes.empty()) co_return fail(errors::RevisionWithoutVisibleChange{.revision = revision});
  co_return changes;
}

Result<> authorise_rollback(Context& context, const Call& call, Revision revision,
                            const std::vector<state::ConfigChange>& changes) {
  const auto is_readable = [&](const state::ConfigChange& change) {
    const KeyParts place = parts_of(change.after.key_text);
    return call.caller->may(Permission::read, place.environment, place.application);
  };
  if (const auto hidden = std::ranges::find_if_not(changes, is_readable); hidden != changes.end()) {
    const auto refused = authorise(context, call, Permission::publish, "config.rollback",
                                   ConfigKey::of(parts_of(hidden->after.key_text)));
    if (std::ranges::none_of(changes, is_readable))
      TRYV(hide_refusal(refused, errors::RevisionWithoutVisibleChange{.revision = revision}));
    return fail(errors::RevisionHasHiddenConfigs{.revision = revision});
  }
  for (const state::ConfigChange& change : changes) {
    const Permission needed = change.before == 0 ? Permission::remove : Permission::publish;
    TRYV(authorise(context, call, needed, "config.rollback", ConfigKey::of(parts_of(change.after.key_text))));
  }
  return {};
}

// The release before the change, for the publish command.
Result<log::PublishConfigs::One> reversal_of(const HistorySource& source, const state::ConfigChange& change, bool force,
                                             ContentPolicy policy, const sealing::Keyring* keyring) {
  log::PublishConfigs::One one;
  const ConfigKey key = ConfigKey::of(parts_of(change.after.key_text));
  put(key, *one.mutable_key());
  if (!force) put(Expected(change.after.deleted ? 0 : change.after.revision), *one.mutable_expected());
  if (change.before == 0) {
    one.set_remove(true);
    return one;
  }
  TRY(const auto before, source.release(key, change.before));
  const Release& release = *before.value;
  one.set_format(std::string(to_string(release.format)));
  policy.secret = policy.secret || release.secret;
  TRYV(check_schemas(policy, release.format, release.content,
                     errors::VersionOfConfig{.version = change.before, .name = key.name}, source.until()));
  put_content(keyring, key, policy.secret, release.content,
              {.md5 = release.md5, .sha256 = release.sha256, .schemas = policy.newest_schema()}, one);
  // A config that has become secret stays secret.
  if (release.secret) one.set_secret(true);
  one.set_rolled_back_from(change.before);
  return one;
}

}  // namespace

Task<Result<std::vector<state::ConfigChange>>> read_revision(Context& context, const Call& call, Revision revision) {
  CO_TRYV(authorise_somewhere(context, call, Permission::read, "revision.read"));
  CO_TRY(auto changes, co_await changes_in(context, call, revision));
  const state::Visible visible = visible_to(call, Permission::read);
  const bool anonymous = call.caller->kind == identity::Caller::Kind::anonymous;
  std::erase_if(changes, [&](const auto& change) {
    const ConfigKey key = ConfigKey::of(parts_of(change.after.key_text));
    return !visible(key) || (anonymous && (change.after.secret || is_secret(context, key)));
  });
  if (changes.empty()) co_return fail(errors::RevisionWithoutVisibleChange{.revision = revision});
  for (state::ConfigChange& change : changes)
    hide_checksums(context, *call.caller, change.after);
  co_return changes;
}

Task<Result<Change>> roll_back_revision(Context& context, const Call& call, contract::RevisionToRollBack wanted) {
  CO_TRYV(authorise_somewhere(context, call, Permission::publish, "config.rollback"));
  CO_TRYV(check_text(context.limits, wanted.comment, "comment"));
  CO_TRY(const auto changes, co_await changes_in(context, call, wanted.revision));
  CO_TRYV(authorise_rollback(context, call, wanted.revision, changes));
  log::Command command;
  log::PublishConfigs& publishing = *command.mutable_publish_configs();
  publishing.set_comment(std::move(wanted.comment));
  publishing.set_action("config.rollback");
  std::vector<ContentPolicy> policies;  // copies, since the view may only be used on this thread
  for (const state::ConfigChange& change : changes) {
    const ConfigKey key = ConfigKey::of(parts_of(change.after.key_text));
    policies.push_back(content_policy(context, key, is_secret(context, key)));
  }
  CO_TRYV(co_await query_history(
      context, call, Work::query, [&, keyring = context.keyring](const HistorySource& source) -> Result<> {
        std::uint64_t total = 0;
        for (std::size_t i = 0; i < changes.size(); ++i) {
          TRY(*publishing.add_configs(), reversal_of(source, changes[i], wanted.force, policies[i], keyring.get()));
          total += publishing.configs().rbegin()->content().size();
          if (total > context.limits.transfer) {
            return fail(errors::RevisionRollbackTooLarge{.revision = wanted.revision,
                                                         .limit = format_size(context.limits.transfer)},
                        fmt::format(R"({{"limit_bytes":{}}})", context.limits.transfer));
          }
        }
        return {};
      }));
  skip_unchanged(context, call, publishing);
  auto outcome = co_await propose(context, call, std::move(command));
  if (!outcome && outcome.error().code == Code::conflict)
    co_return fail(std::move(outcome).error().with_advice(errors::RollbackWithForce{}));
  CO_TRYV(outcome);
  co_return change_of(context, call, *std::move(outcome));
}

}  // namespace cc::service
