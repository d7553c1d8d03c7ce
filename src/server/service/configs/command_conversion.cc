#include "server/service/configs/command_conversion.h"

#include <utility>

#include "server/service/configs/errors.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {

namespace {

// Only callers who may see the content get its checksums. They either sent it or have revealed it in this request.
void hide_secret_checksums(const ServiceContext& services, const identity::Caller& caller, PublishedConfig& published) {
  const view::PackedRelease* const latest = services.view.find_packed(published.address);
  if (published.deleted || latest == nullptr || !latest->is_secret()) return;
  const ReleasePtr release = services.view.find(published.address);
  const bool is_visible = release->revision == published.revision && can_reveal_secret(caller, release->address);
  published.md5 = is_visible ? release->md5 : "";
  published.sha256 = is_visible ? release->sha256 : "";
}

}  // namespace

ReleasePtr find_release_or_tombstone(const ServiceContext& services, const ConfigAddress& address) {
  ReleasePtr current = services.view.find(address.to_string());
  return current ? current : make_tombstone(address);
}

ReleasePtr make_tombstone(const ConfigAddress& address) {
  auto absent = std::make_shared<Release>();
  absent->address = address;
  absent->address_text = address.to_string();
  absent->deleted = true;
  return absent;
}

std::vector<ChangeNumber> find_overlays(const ServiceContext& services, const log::Outcome& outcome,
                                        std::string_view address) {
  const view::PackedRelease* const published = services.view.find_packed(address);
  if (published == nullptr || published->overlay() == nullptr) return {};
  std::vector<ChangeNumber> numbers = published->overlay()->changes();
  // The view cannot tell rollouts from gray releases, but a command supersedes, joins or waits for each rollout.
  for (const ChangeNumber superseded : outcome.superseded())
    std::erase(numbers, superseded);
  for (const ChangeNumber follower : outcome.followers())
    std::erase(numbers, follower);
  for (const log::ChangeResult& change : outcome.changes())
    std::erase_if(numbers,
                  [&](ChangeNumber number) { return number == change.number() || number == change.blocked_by(); });
  return numbers;
}

std::vector<contract::ChangeStatus> to_change_statuses(const log::Outcome& outcome) {
  std::vector<contract::ChangeStatus> changes;
  for (const log::ChangeResult& change : outcome.changes()) {
    const ChangeState state = parse_change_state(change.state()).value_or(ChangeState::open);
    if (has_ended(state)) continue;
    changes.push_back({.number = change.number(),
                       .environment = change.environment(),
                       .application = change.application(),
                       .state = state,
                       .blocked_by = change.blocked_by()});
  }
  return changes;
}

PublishResult to_publish_result(const ServiceContext& services, const RequestContext& ctx, log::Outcome outcome,
                                WarningsByAddress warnings) {
  PublishResult change{.published = {},
                       .revision = outcome.revision(),
                       .created = outcome.created(),
                       .replayed = outcome.is_duplicate(),
                       .is_emergency = !ctx.emergency_reason.empty(),
                       .dry_run = ctx.dry_run,
                       .changes = to_change_statuses(outcome),
                       .superseded = {outcome.superseded().begin(), outcome.superseded().end()},
                       .is_quick_rollback = outcome.is_quick_rollback()};
  change.published.reserve(static_cast<std::size_t>(outcome.published_size()));
  for (log::PublishResult& item : *outcome.mutable_published()) {
    const bool deleted = item.sha256().empty();
    change.published.push_back({.address = std::move(*item.mutable_address()),
                                .release_number = item.release_number(),
                                .revision = item.revision(),
                                .md5 = std::move(*item.mutable_md5()),
                                .sha256 = std::move(*item.mutable_sha256()),
                                .unchanged = item.unchanged(),
                                .format = std::move(*item.mutable_format()),
                                .deleted = deleted,
                                .is_first_release = item.is_first_release(),
                                .change = item.change(),
                                .steps_skipped = item.immediate_reason()});
    if (const auto found = warnings.find(change.published.back().address);
        found != warnings.end() && !is_validating_hidden_content(ctx))
      change.published.back().warnings = std::move(found->second);
    hide_secret_checksums(services, *ctx.caller, change.published.back());
    change.published.back().overlays = find_overlays(services, outcome, change.published.back().address);
  }
  for (const std::string& address : outcome.would_publish()) {
    std::vector<ChangeNumber> overlays = find_overlays(services, outcome, address);
    if (!overlays.empty()) change.overlaid.push_back({.address = address, .overlays = std::move(overlays)});
  }
  return change;
}

void to_proto(const ConfigAddress& address, log::ConfigAddress& out) {
  out.set_environment(address.environment);
  out.set_application(address.application);
  out.set_cluster(address.cluster);
  out.set_name(address.name);
}

ConfigAddress from_proto(const log::ConfigAddress& address) {
  return {address.environment(), address.application(), address.cluster(), address.name()};
}

Result<> resolve_expected_revision(const ServiceContext& services, const RequestContext& ctx,
                                   const ConfigAddress& address, std::optional<ExpectedRevision>& expected) {
  if (!expected || expected->match_any || expected->revision == 0) return {};
  const view::PackedRelease* const published = services.view.find_packed(address.to_string());
  if (published == nullptr || published->overlay() == nullptr) return {};
  const ReleasePtr seen = services.view.find(published->address(), ctx.instance);
  if (!seen || seen->revision != expected->revision) return {};
  if (seen->is_candidate) {
    return fail(errors::InstanceHasChange{.number = seen->change_number, .key = seen->address_text});
  }
  expected->revision = published->revision();
  return {};
}

void to_proto(const ExpectedRevision& expected, log::Precondition& out) {
  out.set_revision(expected.revision);
  out.set_must_exist(expected.match_any);
}

void copy_format_metadata(const ReleaseInfo& release, log::PublishConfigs::Item& out) {
  out.set_format(std::string(to_string(release.format)));
  out.set_declared_type(release.declared_type.empty() ? out.format() : release.declared_type);
  out.set_encrypted_data_key(release.encrypted_data_key);
}

}  // namespace cc::service
