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

std::vector<std::string> gray_release_names(const ServiceContext& services, std::string_view address) {
  std::vector<std::string> names;
  const view::PackedRelease* const published = services.view.find_packed(address);
  if (published == nullptr || published->gray_releases() == nullptr) return names;
  for (const ReleasePtr& gray : published->gray_releases()->contents()) {
    if (!parse_rollout_revision(gray->gray_name)) names.push_back(gray->gray_name);
  }
  return names;
}

std::optional<RolloutStatus> to_rollout_status(const log::Outcome& outcome) {
  if (outcome.rollout().addresses().empty()) return std::nullopt;
  const Revision start = outcome.rollout().start_revision();
  RolloutStatus rollout{.name = start != 0 ? make_rollout_name(start) : "", .revision = start};
  for (const std::string& address : outcome.rollout().addresses())
    rollout.configs.push_back({.address = address});
  return rollout;
}

PublishResult to_publish_result(const ServiceContext& services, const RequestContext& ctx, log::Outcome outcome,
                                WarningsByAddress warnings) {
  PublishResult change{
      .published = {},
      .revision = outcome.revision(),
      .created = outcome.created(),
      .replayed = outcome.is_duplicate(),
      .is_emergency = !ctx.emergency_reason.empty(),
      .dry_run = ctx.dry_run,
      .other_gray_release_addresses = {outcome.linked_configs().begin(), outcome.linked_configs().end()},
      .rollout = to_rollout_status(outcome),
      .abandoned_rollouts = {outcome.abandoned_rollouts().begin(), outcome.abandoned_rollouts().end()}};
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
                                .rollout_skip_reason = item.immediate_reason()});
    if (const auto found = warnings.find(change.published.back().address);
        found != warnings.end() && !is_validating_hidden_content(ctx))
      change.published.back().warnings = std::move(found->second);
    hide_secret_checksums(services, *ctx.caller, change.published.back());
    change.published.back().gray_releases = gray_release_names(services, change.published.back().address);
  }
  for (const std::string& address : outcome.would_publish()) {
    std::vector<std::string> names = gray_release_names(services, address);
    if (!names.empty()) change.shadowed_by_gray.push_back({.address = address, .gray_releases = std::move(names)});
  }
  return change;
}

void to_proto(const ConfigAddress& address, log::ConfigAddress& out) {
  out.set_environment(address.environment);
  out.set_application(address.application);
  out.set_cluster(address.cluster);
  out.set_name(address.name);
}

Result<> resolve_expected_revision(const ServiceContext& services, const RequestContext& ctx,
                                   const ConfigAddress& address, std::optional<ExpectedRevision>& expected) {
  if (!expected || expected->match_any || expected->revision == 0) return {};
  const view::PackedRelease* const published = services.view.find_packed(address.to_string());
  if (published == nullptr || published->gray_releases() == nullptr) return {};
  const ReleasePtr seen = services.view.find(published->address(), ctx.instance);
  if (seen->revision != expected->revision) return {};
  if (!seen->gray_name.empty()) {
    return fail(errors::InstanceHasGrayRelease{.name = seen->gray_name, .key = seen->address_text});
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
