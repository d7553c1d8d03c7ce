#include "server/service/secrets/secret_variants.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>

#include "server/service/secrets/secret_visibility.h"
#include "server/service/writes/errors.h"

namespace cc::service {

std::vector<view::PackedReleasePtr> list_variants(const ServiceContext& services, const ConfigAddress& address) {
  std::vector<view::PackedReleasePtr> variants;
  const std::string application = address.environment + '/' + address.application + '/';
  for (std::string_view next = services.view.lower_bound_address(application); next.starts_with(application);) {
    const std::string_view cluster = split_config_address(next).cluster;
    std::string directory = application + std::string(cluster);
    if (cluster != address.cluster) {
      if (const auto* const variant = services.view.find_packed(directory + '/' + address.name))
        variants.emplace_back(variant);
    }
    directory += static_cast<char>('/' + 1);  // This sorts right after all addresses in the directory.
    next = services.view.lower_bound_address(directory);
  }
  return variants;
}

void add_edits_for_variants(const ServiceContext& services, std::vector<ProposedEdit>& edits) {
  if (std::ranges::none_of(edits, [](const ProposedEdit& edit) { return edit.secret.value_or(false); })) return;
  std::set<ConfigAddress> edited;
  for (const ProposedEdit& edit : edits)
    edited.insert(edit.address);
  for (std::size_t i = 0, count = edits.size(); i < count; ++i) {
    if (!edits[i].secret.value_or(false) || is_secret(services, edits[i].address)) continue;
    const std::vector<view::PackedReleasePtr> variants = list_variants(services, edits[i].address);
    // The name is secret already. Each plain variant is then decided by itself, with its own readers in view.
    if (std::ranges::any_of(variants, &view::PackedRelease::is_secret)) continue;
    for (const view::PackedReleasePtr& variant : variants) {
      const ReleasePtr release = variant->unpack();
      if (release->deleted || release->load_error || !edited.insert(release->address).second) continue;
      edits.push_back({.address = release->address,
                       .source = NewContent{.text = content_unless_secret(*release), .allow_empty = true},
                       .base_release = release->number,
                       .secret = true});
    }
  }
}

Result<> check_no_program_loses(const ServiceContext& services, const ConfigAddress& address,
                                const view::PackedRelease& variant) {
  constexpr std::size_t kMaxReaders = 10;
  const identity::UserDirectory& directory = *services.user_directory;
  const auto loses = [&](const identity::Caller& caller) {
    return caller.has_permission(Permission::read, address) && !can_reveal_secret(caller, address);
  };
  std::vector<std::string> readers;
  if (loses(directory.anonymous_caller())) readers.push_back(directory.anonymous_caller().name);
  for (const AccessKey& key : directory.access_keys()) {
    // The key of a pipeline writes a secret config without reading it.
    const identity::CallerPtr caller =
        key.role == Role::viewer ? directory.make_caller_if_valid(key, services.clock.wall_time()) : nullptr;
    if (caller && loses(*caller) && readers.size() <= kMaxReaders)
      readers.push_back(readers.size() == kMaxReaders ? "…" : caller->name);
  }
  if (readers.empty()) return {};
  return fail(
      errors::VariantBecomesSecret{.key = address.to_string(), .variant = variant.address(), .readers = readers});
}

}  // namespace cc::service
