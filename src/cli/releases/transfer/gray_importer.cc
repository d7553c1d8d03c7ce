#include "cli/releases/transfer/gray_importer.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/table.h"
#include "cli/i18n.h"

namespace cc::cli {
namespace {

constexpr auto kImportedGrayTitle = "imported gray release";

// The name of the gray release follows. The value is "DIGEST@REVISION", with the state revision of its change.
std::string gray_mark_prefix(const ConfigAddress& address) {
  return fmt::format("gray/{}//", address.to_string());
}

void report_gray_change(const std::string& line) {
  fmt::print(stderr, "{}\n", escape_for_terminal(line));
}

}  // namespace

Result<GrayReleaseImporter> GrayReleaseImporter::create(Session& session, ImportStateStore& marks,
                                                        const std::string& environment, bool force) {
  TRY(const auto changes,
      session.list_all(contract::kListChanges, {.environment = environment, .state = "in_progress"}));
  GrayReleaseImporter grays(session, marks, force);
  for (const contract::ChangeResponse& change : changes) {
    for (const contract::EditResponse& edit : change.edits) {
      if (!change.name.empty()) grays.running_[edit.address.to_string()].emplace(change.name, change);
    }
  }
  return grays;
}

Result<> GrayReleaseImporter::sync(const ConfigAddress& address,
                                   const std::vector<importers::SourceGrayRelease>& desired, bool is_secret) {
  const auto has_ended = [&](const std::string& name) {
    return std::ranges::find(desired, name, &importers::SourceGrayRelease::name) == desired.end();
  };
  auto& running = running_[address.to_string()];
  for (const auto& [name, gray] : std::map(running)) {
    if (has_ended(name) && gray.title == kImportedGrayTitle &&
        !is_locally_modified(gray_mark_prefix(address) + name, gray.state_revision)) {
      TRYV(stop(address, gray));
      running.erase(name);
    }
  }
  for (const auto& [name, value] : marks_.list_by_prefix(gray_mark_prefix(address))) {
    if (has_ended(name) && !running.contains(name)) TRYV(marks_.set(gray_mark_prefix(address) + name, ""));
  }
  for (const importers::SourceGrayRelease& gray : desired)
    TRYV(upsert(address, gray, is_secret));
  return {};
}

bool GrayReleaseImporter::is_locally_modified(const std::string& mark, Revision current_revision) const {
  const std::string last = marks_.get(mark);
  return !force_ && !last.empty() && !last.ends_with(fmt::format("@{}", current_revision));
}

Result<> GrayReleaseImporter::upsert(const ConfigAddress& address, const importers::SourceGrayRelease& gray,
                                     bool is_secret) {
  const std::string config = address.to_string(), mark = gray_mark_prefix(address) + gray.name;
  const auto& running = running_[config];
  const auto local = running.find(gray.name);
  const Revision current_revision = local == running.end() ? 0 : local->second.state_revision;
  if (is_locally_modified(mark, current_revision)) {
    report_gray_change(tr("{}: the gray release {} was changed or ended here, and is left as is", config, gray.name));
    return {};
  }
  if (current_revision != 0 && local->second.title != kImportedGrayTitle)
    return fail(Code::conflict, tr("a gray release {} was started here: publish or stop it first", gray.name));
  // The digest of a secret would confirm a guess, so a secret is sent each time.
  const std::string digest = is_secret ? "" : sha256_hex(fmt::format("{}{}{}", gray.ips, gray.labels, gray.content));
  if (!is_secret && marks_.get(mark) == fmt::format("{}@{}", digest, current_revision)) return {};
  if (session_.dry_run) {
    report_gray_change(tr("{}: would start the gray release {}", config, gray.name));
    return {};
  }
  const contract::OpenChangeRequest request{
      .title = kImportedGrayTitle,
      .edits = {{.address = address, .content = gray.content, .allow_empty = true}},
      .targeting = contract::Targeting{.percent = contract::Percent{kSlotCount},
                                       .labels = gray.labels,
                                       .ip_ranges = gray.ips,
                                       .members = std::vector<std::string>(),
                                       .name = gray.name}};
  TRY(const auto saved, session_.call(contract::kOpenChange, request));
  ++change_count_;
  report_gray_change(tr("{}: the gray release {} is running", config, gray.name));
  TRYV(marks_.set(mark, fmt::format("{}@{}", digest, saved.state_revision)));
  return marks_.flush();
}

Result<> GrayReleaseImporter::stop(const ConfigAddress& address, const contract::ChangeResponse& gray) {
  if (session_.dry_run) {
    report_gray_change(
        tr("{}: would stop the gray release {}, which has ended on the old server", address.to_string(), gray.name));
    return {};
  }
  TRYV(session_.call(contract::kStopChange, {.number = gray.number, .comment = "it has ended on the old server"}));
  ++change_count_;
  report_gray_change(
      tr("{}: stopped the gray release {}, which has ended on the old server", address.to_string(), gray.name));
  return {};
}

Result<> import_gray_releases(Session& session, const std::string& product, const std::string& environment,
                              const std::vector<importers::SourceConfig>& configs,
                              const contract::ImportResponse& import_result, bool force) {
  if (std::ranges::none_of(configs,
                           [](const importers::SourceConfig& config) { return config.gray_releases.has_value(); }))
    return {};
  ImportStateStore marks(session, product);
  if (Result<> loaded = marks.load(); !loaded && loaded.error().code != Code::permission_denied) return loaded;
  TRY(GrayReleaseImporter grays, GrayReleaseImporter::create(session, marks, environment, force));
  std::set<std::string> imported;
  for (const contract::ImportedConfig& config : import_result.published)
    imported.insert(config.address);
  Result<> result;
  for (const importers::SourceConfig& config : configs) {
    const ConfigAddress address{environment, config.application, config.cluster, config.name};
    if (!config.gray_releases || !imported.contains(address.to_string())) continue;
    if (Result<> synced = grays.sync(address, *config.gray_releases, config.is_secret); !synced && result) {
      result = fail(std::move(synced).error().with_context(
          tr("the configs were imported, but not the gray release of {}", address.to_string())));
    }
  }
  TRYV(marks.flush());
  return result;
}

}  // namespace cc::cli
