#include "server/service/configs/command_conversion.h"

#include <utility>

#include "server/service/configs/errors.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {

namespace {

// Only callers who may see the content get its checksums. They have sent it, or their request has opened it.
void hide_secret_checksums(const Context& context, const identity::Caller& caller, Published& published) {
  const view::PackedRelease* const newest = context.view.look_up(published.key);
  if (published.deleted || newest == nullptr || !newest->secret()) return;
  const ReleasePtr release = context.view.find(published.key);
  const bool shown = release->revision == published.revision && may_reveal(caller, release->key);
  published.md5 = shown ? release->md5 : "";
  published.sha256 = shown ? release->sha256 : "";
}

}  // namespace

std::vector<std::string> gray_release_names(const Context& context, std::string_view key) {
  std::vector<std::string> names;
  const view::PackedRelease* const published = context.view.look_up(key);
  if (published == nullptr || published->gray() == nullptr) return names;
  for (const ReleasePtr& gray : published->gray()->contents()) {
    if (!start_of_rollout(gray->gray_name)) names.push_back(gray->gray_name);
  }
  return names;
}

std::optional<RolloutStatus> rollout_in(const log::Outcome& outcome) {
  if (outcome.rollout().keys().empty()) return std::nullopt;
  const Revision start = outcome.rollout().start();
  RolloutStatus rollout{.name = start != 0 ? rollout_name(start) : "", .revision = start};
  for (const std::string& key : outcome.rollout().keys())
    rollout.configs.push_back({.key = key});
  return rollout;
}

Change change_of(const Context& context, const Call& call, log::Outcome outcome, Warnings warnings) {
  Change change{.published = {},
                .revision = outcome.revision(),
                .created = outcome.created(),
                .repeated = outcome.repeated_request(),
                .emergency = !call.emergency.empty(),
                .dry_run = call.dry_run,
                .together_with = {outcome.others().begin(), outcome.others().end()},
                .rollout = rollout_in(outcome),
                .abandoned = {outcome.abandoned().begin(), outcome.abandoned().end()}};
  change.published.reserve(static_cast<std::size_t>(outcome.published_size()));
  for (log::Published& one : *outcome.mutable_published()) {
    const bool deleted = one.sha256().empty();
    change.published.push_back({.key = std::move(*one.mutable_key()),
                                .version = one.version(),
                                .revision = one.revision(),
                                .md5 = std::move(*one.mutable_md5()),
                                .sha256 = std::move(*one.mutable_sha256()),
                                .unchanged = one.unchanged(),
                                .format = std::move(*one.mutable_format()),
                                .deleted = deleted,
                                .first = one.first(),
                                .at_once = one.at_once()});
    if (const auto found = warnings.find(change.published.back().key);
        found != warnings.end() && !checks_hidden_content(call))
      change.published.back().warnings = std::move(found->second);
    hide_secret_checksums(context, *call.caller, change.published.back());
    change.published.back().gray_releases = gray_release_names(context, change.published.back().key);
  }
  for (const std::string& key : outcome.would_publish()) {
    std::vector<std::string> names = gray_release_names(context, key);
    if (!names.empty()) change.would_be_hidden.push_back({.key = key, .gray_releases = std::move(names)});
  }
  return change;
}

void put(const ConfigKey& key, log::Key& into) {
  into.set_environment(key.environment);
  into.set_application(key.application);
  into.set_cluster(key.cluster);
  into.set_name(key.name);
}

Result<> take_as_published(const Context& context, const Call& call, const ConfigKey& key,
                           std::optional<Expected>& expected) {
  if (!expected || expected->any || expected->revision == 0) return {};
  const view::PackedRelease* const published = context.view.look_up(key.to_string());
  if (published == nullptr || published->gray() == nullptr) return {};
  const ReleasePtr seen = context.view.find(published->key(), call.instance);
  if (seen->revision != expected->revision) return {};
  if (!seen->gray_name.empty()) {
    return fail(errors::InstanceHasGrayRelease{.name = seen->gray_name, .key = seen->key_text});
  }
  expected->revision = published->revision();
  return {};
}

void put(const Expected& expected, log::Expected& into) {
  into.set_revision(expected.revision);
  into.set_any(expected.any);
}

void put_type(const ReleaseInfo& release, log::PublishConfigs::One& into) {
  into.set_format(std::string(to_string(release.format)));
  into.set_declared_type(release.declared_type.empty() ? into.format() : release.declared_type);
  into.set_encrypted_data_key(release.encrypted_data_key);
}

}  // namespace cc::service
