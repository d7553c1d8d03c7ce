#include "importers/migration/gray_importer.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/system/ip_address.h"
#include "importers/migration/errors.h"
#include "model/changes/gray_release.h"

namespace cc::importers {
namespace {

// The name of the gray release follows. The value is "DIGEST@REVISION", with the state revision of its change.
std::string gray_mark_prefix(const ConfigAddress& address) {
  return fmt::format("gray/{}//", address.to_string());
}

}  // namespace

Result<> GrayReleaseImporter::load(const std::string& environment) {
  TRY(const auto changes,
      target_.list_all(contract::kListChanges, {.environment = environment, .state = "in_progress"}));
  for (const contract::ChangeResponse& change : changes) {
    for (const contract::EditResponse& edit : change.edits) {
      if (!change.name.empty()) running_[edit.address.to_string()].emplace(change.name, change);
    }
  }
  return {};
}

Result<> GrayReleaseImporter::sync(const ConfigAddress& address, const std::vector<SourceGrayRelease>& desired,
                                   bool is_secret) {
  const auto has_ended = [&](const std::string& name) {
    return std::ranges::find(desired, name, &SourceGrayRelease::name) == desired.end();
  };
  auto& running = running_[address.to_string()];
  for (const auto& [name, gray] : std::map(running)) {
    if (has_ended(name) && is_unmodified_import(address, gray)) {
      TRYV(stop(address, gray));
      running.erase(name);
    }
  }
  for (const auto& [name, value] : marks_.list_by_prefix(gray_mark_prefix(address))) {
    if (has_ended(name) && !running.contains(name)) TRYV(marks_.set(gray_mark_prefix(address) + name, ""));
  }
  for (const SourceGrayRelease& gray : desired)
    TRYV(upsert(address, gray, is_secret));
  return {};
}

Result<> GrayReleaseImporter::record_followed_release(const ConfigAddress& address) {
  const auto running = running_.find(address.to_string());
  if (target_.is_dry_run || running == running_.end()) return {};
  for (auto& [name, gray] : running->second) {
    if (!is_unmodified_import(address, gray)) continue;
    TRY(const auto followed, target_.call(contract::kReadChange, {gray.number}));
    gray.state_revision = followed.state_revision;
    // Without a digest, sync() sends the content of the old server again.
    TRYV(marks_.set(gray_mark_prefix(address) + name, fmt::format("@{}", gray.state_revision)));
  }
  return {};
}

bool GrayReleaseImporter::is_unmodified_import(const ConfigAddress& address,
                                               const contract::ChangeResponse& gray) const {
  return gray.title == kImportedGrayTitle &&
         !is_locally_modified(gray_mark_prefix(address) + gray.name, gray.state_revision);
}

bool GrayReleaseImporter::is_locally_modified(const std::string& mark, Revision current_revision) const {
  const std::string last = marks_.get(mark);
  return !force_ && !last.empty() && !last.ends_with(fmt::format("@{}", current_revision));
}

Result<> GrayReleaseImporter::upsert(const ConfigAddress& address, const SourceGrayRelease& gray, bool is_secret) {
  const std::string config = address.to_string(), mark = gray_mark_prefix(address) + gray.name;
  const auto& running = running_[config];
  const auto local = running.find(gray.name);
  const Revision current_revision = local == running.end() ? 0 : local->second.state_revision;
  if (is_locally_modified(mark, current_revision)) {
    target_.print(errors::GrayChangedHere{.address = config, .name = gray.name});
    return {};
  }
  if (current_revision != 0 && local->second.title != kImportedGrayTitle)
    return fail(errors::GrayStartedHere{.name = gray.name});
  for (const std::string& ip : gray.ips) {
    if (!parse_ip(ip)) return fail(errors::GrayAddressInvalid{.name = gray.name, .address = ip});
  }
  // The digest of a secret would confirm a guess, so a secret is sent each time.
  const std::string digest = is_secret ? "" : sha256_hex(fmt::format("{}{}{}", gray.ips, gray.labels, gray.content));
  if (!is_secret && marks_.get(mark) == fmt::format("{}@{}", digest, current_revision)) return {};
  if (target_.is_dry_run) {
    target_.print(errors::GrayWouldStart{.address = config, .name = gray.name});
    return {};
  }
  const contract::OpenChangeRequest request{
      .title = std::string(kImportedGrayTitle),
      .edits = {{.address = address, .content = gray.content, .allow_empty = true}},
      .targeting = contract::Targeting{.percent = contract::Percent{kSlotCount},
                                       .labels = gray.labels,
                                       .ip_ranges = gray.ips,
                                       .members = std::vector<std::string>(),
                                       .name = gray.name}};
  TRY(const auto saved, target_.call(contract::kOpenChange, request));
  ++change_count_;
  target_.print(errors::GrayStarted{.address = config, .name = gray.name});
  TRYV(marks_.set(mark, fmt::format("{}@{}", digest, saved.state_revision)));
  return marks_.flush();
}

Result<> GrayReleaseImporter::stop(const ConfigAddress& address, const contract::ChangeResponse& gray) {
  if (target_.is_dry_run) {
    target_.print(errors::GrayWouldStop{.address = address.to_string(), .name = gray.name});
    return {};
  }
  TRYV(target_.call(contract::kStopChange, {.number = gray.number, .comment = "it has ended on the old server"}));
  ++change_count_;
  target_.print(errors::GrayStopped{.address = address.to_string(), .name = gray.name});
  return {};
}

Result<> import_with_gray_releases(const Target& target, const std::string& migration, const std::string& environment,
                                   const std::vector<SourceConfig>& configs, bool force,
                                   const std::function<Result<contract::ImportResponse>()>& import) {
  if (std::ranges::none_of(configs, [](const SourceConfig& config) { return config.gray_releases.has_value(); })) {
    TRYV(import());
    return {};
  }
  Marks marks(target);
  marks.select(migration);
  if (Result<> loaded = marks.load(); !loaded && loaded.error().code != Code::permission_denied) return loaded;
  GrayReleaseImporter grays(target, marks, force);
  TRYV(grays.load(environment));
  TRY(const contract::ImportResponse import_result, import());
  std::set<std::string> imported;
  for (const contract::ImportedConfig& config : import_result.published) {
    imported.insert(config.address);
    if (!config.unchanged)
      TRYV(grays.record_followed_release(ConfigAddress::from_parts(split_config_address(config.address))));
  }
  Result<> result;
  for (const SourceConfig& config : configs) {
    const ConfigAddress address{environment, config.application, config.cluster, config.name};
    if (!config.gray_releases || !imported.contains(address.to_string())) continue;
    if (Result<> synced = grays.sync(address, *config.gray_releases, config.is_secret); !synced && result) {
      result = fail(std::move(synced).error().with_context(errors::GrayNotImported{.address = address.to_string()}));
    }
  }
  TRYV(marks.flush());
  return result;
}

}  // namespace cc::importers
