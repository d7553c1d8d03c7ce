#include "cli/releases/transfer/gray_importer.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/table.h"
#include "cli/i18n.h"
#include "contract/gray/gray.h"

namespace cc::cli {
namespace {

constexpr auto kImportedGrayComment = "imported gray release";

// The name of the gray release follows. The value is "DIGEST@REVISION".
std::string gray_mark_prefix(const ConfigAddress& address) {
  return fmt::format("gray/{}//", address.to_string());
}

void report_gray_change(const std::string& line) {
  fmt::print(stderr, "{}\n", escape_for_terminal(line));
}

}  // namespace

Result<GrayReleaseImporter> GrayReleaseImporter::create(Session& session, ImportStateStore& marks,
                                                        const std::string& environment, bool force) {
  TRY(const auto response, session.call(contract::kListGrayReleases, {.prefix = environment + "/"}));
  GrayReleaseImporter grays(session, marks, force);
  for (const GrayRelease& gray : response.items)
    grays.running_[gray.address].emplace(gray.name, gray);
  return grays;
}

Result<> GrayReleaseImporter::sync(const ConfigAddress& address,
                                   const std::vector<importers::SourceGrayRelease>& desired, bool is_secret) {
  const auto has_ended = [&](const std::string& name) {
    return std::ranges::find(desired, name, &importers::SourceGrayRelease::name) == desired.end();
  };
  auto& running = running_[address.to_string()];
  for (const auto& [name, gray] : std::map(running)) {
    if (has_ended(name) && gray.comment == kImportedGrayComment &&
        !is_locally_modified(gray_mark_prefix(address) + name, gray.revision)) {
      TRYV(abandon(address, gray));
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
  const Revision current_revision = local == running.end() ? 0 : local->second.revision;
  if (is_locally_modified(mark, current_revision)) {
    report_gray_change(tr("{}: the gray release {} was changed or ended here, and is left as is", config, gray.name));
    return {};
  }
  if (current_revision != 0 && local->second.comment != kImportedGrayComment)
    return fail(Code::conflict, tr("a gray release {} was started here: promote or abandon it first", gray.name));
  // The digest of a secret would confirm a guess, so a secret is sent each time.
  const std::string digest = is_secret ? "" : sha256_hex(fmt::format("{}{}{}", gray.ips, gray.labels, gray.content));
  if (!is_secret && marks_.get(mark) == fmt::format("{}@{}", digest, current_revision)) return {};
  if (session_.dry_run) {
    report_gray_change(tr("{}: would start the gray release {}", config, gray.name));
    return {};
  }
  TRY(const auto saved,
      session_.call(
          contract::kPutGrayRelease,
          {.gray = {address, gray.name},
           .precondition = contract::make_precondition(current_revision),
           .content = gray.content,
           .comment = kImportedGrayComment,
           .targeting = {.percent = contract::Percent{kGraySlotCount}, .labels = gray.labels, .ip_ranges = gray.ips},
           .allow_empty = true}));
  ++change_count_;
  report_gray_change(tr("{}: the gray release {} is running", config, gray.name));
  TRYV(marks_.set(mark, fmt::format("{}@{}", digest, saved.revision)));
  return marks_.flush();
}

Result<> GrayReleaseImporter::abandon(const ConfigAddress& address, const GrayRelease& gray) {
  if (session_.dry_run) {
    report_gray_change(
        tr("{}: would abandon the gray release {}, which has ended on the old server", gray.address, gray.name));
    return {};
  }
  TRYV(session_.call(contract::kAbandonGrayRelease,
                     {.gray = {address, gray.name}, .if_match = contract::make_precondition(gray.revision).if_match}));
  ++change_count_;
  report_gray_change(
      tr("{}: abandoned the gray release {}, which has ended on the old server", gray.address, gray.name));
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
