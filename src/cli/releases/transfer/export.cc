#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/table.h"
#include "base/zip.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/seen_releases.h"
#include "cli/i18n.h"
#include "cli/releases/transfer/base_revisions.h"
#include "cli/releases/transfer/config_tree.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "contract/configs/import_export.h"
#include "contract/scopes/applications.h"

namespace cc::cli {
namespace {

constexpr std::uint64_t kMaxExportBytes = 4ull << 30;

struct ExportOptions {
  std::string scope, destination;
  bool by_application = false, force = false, reveal = false;
};

Result<ConfigTree> fetch_export(Session& session, const std::string& environment, const std::string& application,
                                bool reveal) {
  http::ClientRequest request =
      application.empty() ? api_client::make_request(contract::kExportEnvironment, {environment, reveal})
                          : api_client::make_request(contract::kExportApplication, {environment, application, reveal});
  request.long_poll_timeout = std::chrono::minutes(5);
  const WaitIndicator waiting(tr("exporting {}", environment + (application.empty() ? "" : "/" + application)));
  auto response = session.call(std::move(request));
  if (!response && response.error().code == Code::exhausted && application.empty()) {
    response = fail(std::move(response).error().with_advice(
        tr("\nExport it in parts, which may come from different revisions, with: --by-application")));
  }
  TRY(const http::ClientResponse zip, std::move(response));
  ConfigTree tree;
  TRY(tree.entries, read_zip(zip.body, kMaxExportBytes));
  TRY(tree.manifest, extract_manifest(tree.entries));
  return tree;
}

Result<ConfigTree> fetch_by_application(Session& session, const std::string& environment, bool reveal) {
  TRYV(session.call(contract::kReadEnvironment, {environment}));
  TRY(const auto applications, session.list_all(contract::kListApplications));
  ConfigTree combined;
  for (const Application& application : applications) {
    const std::string& name = application.name;
    TRY(ConfigTree tree, fetch_export(session, environment, name, reveal));
    for (ZipEntry& entry : tree.entries)
      combined.entries.push_back({fmt::format("{}/{}", name, entry.name), std::move(entry.content)});
    ExportManifest manifest = prefix_manifest_paths(name, std::move(tree.manifest));
    if (!manifest.origin.cluster_id.empty()) combined.manifest.origin = std::move(manifest.origin);
    combined.manifest.configs.merge(manifest.configs);
  }
  return combined;
}

// For prod/shop/default: keeps only that cluster, without its directory.
Result<ConfigTree> filter_to_cluster(ConfigTree tree, const std::string& scope, const std::string& cluster) {
  const std::string directory = cluster + "/";
  ConfigTree out;
  for (ZipEntry& entry : tree.entries) {
    if (!entry.name.starts_with(directory)) continue;
    entry.name.erase(0, directory.size());
    if (entry.name == kExportManifestFileName) {
      return fail(Code::invalid_argument, tr("{0} contains a config named {1}, which is also the name of the "
                                             "manifest in the directory: export {2} instead",
                                             scope, kExportManifestFileName, scope.substr(0, scope.rfind('/'))));
    }
    out.entries.push_back(std::move(entry));
  }
  out.manifest = make_subdirectory_manifest(cluster, tree.manifest);
  return out;
}

// Returns an error if the export would replace edited files.
Result<> check_no_local_edits(const ExportOptions& options, const ConfigTree& tree) {
  if (options.destination == "-") return {};
  std::vector<std::string> edited;
  if (!options.destination.ends_with(".zip")) {
    edited = find_modified_files(options.destination, tree);
  } else if (const auto zip = read_file(options.destination); zip && !zip->empty()) {
    edited = find_modified_zip_entries(*zip);
  }
  if (edited.empty()) return {};
  return fail(Code::conflict,
              tr_plural(edited.size(),
                        "{} file in {} was edited since the last export and would be replaced; import the "
                        "changes, export to another directory, or use --force:\n{}",
                        "{} files in {} were edited since the last export and would be replaced; import the "
                        "changes, export to another directory, or use --force:\n{}",
                        edited.size(), options.destination,
                        escape_lines_for_terminal(fmt::format("{}", fmt::join(edited, "\n")))));
}

// A file of the export may be edited and published by itself. A large export would only push all else out of the
// memory.
void remember_exported_releases(Session& session, const ConfigTree& tree, const std::vector<std::string>& masked) {
  if (tree.entries.size() > SeenReleases::kMaxFiles / 2) return;
  SeenReleases seen = SeenReleases::for_session(session);
  for (const auto& [name, config] : tree.manifest.configs) {
    if (std::ranges::count(masked, name) == 0)
      seen.remember(tree.manifest.origin.scope + "/" + name, {.revision = config.revision});
  }
}

Result<> export_configs(Session& session, const ExportOptions& options) {
  TRY(const AddressFilter scope, parse_address_filter(options.scope));
  if (scope.environment.empty() || !scope.name_prefix.empty()) {
    return scope_usage_error(
        tr("specify what to export: ENVIRONMENT, ENVIRONMENT/APPLICATION or ENVIRONMENT/APPLICATION/CLUSTER"), scope);
  }
  if (options.destination.empty()) return usage_error(tr("specify the target: a directory, a .zip file, or -"));
  if (options.by_application && !scope.application.empty())
    return usage_error(tr("--by-application requires a whole environment"));
  TRY(ConfigTree tree, options.by_application
                           ? fetch_by_application(session, scope.environment, options.reveal)
                           : fetch_export(session, scope.environment, scope.application, options.reveal));
  if (!scope.cluster.empty()) {
    TRY(tree, filter_to_cluster(std::move(tree), options.scope, scope.cluster));
  }
  if (tree.entries.empty()) return fail(Code::not_found, tr("there are no configs in {}", options.scope));
  // A node of an earlier version sends the secrets unasked.
  if (!options.reveal) mask_secret_files(tree);

  TRYV(refresh_base_revisions(session, options.destination));
  if (!options.force) TRYV(check_no_local_edits(options, tree));
  TRYV(write_tree_to_destination(options.destination, tree));
  const std::vector<std::string> masked = report_masked_files(tree, options.reveal);
  remember_exported_releases(session, tree, masked);
  if (options.destination == "-") return {};
  const std::size_t count = tree.entries.size();
  return session.print(
      {{"to", options.destination}, {"configs", count}, {"masked", boost::json::value_from(masked)}},
      tr_plural(count, "exported {} config to {}\n", "exported {} configs to {}\n", count, options.destination));
}

}  // namespace

void add_export_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<ExportOptions>();
  CLI::App* command = add_command(root, "export", "Write published configs to a directory or a zip file");
  command->add_option("prefix", options->scope, "environment[/application[/cluster]]")->required()->type_name("PREFIX");
  command->add_option("to", options->destination, "A directory, a .zip file, or - for a zip on standard output")
      ->required()
      ->type_name("DIR|ZIP");
  command->add_flag("--by-application", options->by_application,
                    "Export one application at a time; the result may not be a consistent snapshot");
  command->add_flag("--force", options->force, "Also replace files that were edited since the last export");
  command->add_flag("--reveal", options->reveal, "Write secret configs in clear text, not as ***");
  command->footer(format_examples({
      "config-center export dev ./dev                  layout: application/cluster/name",
      "config-center export dev/shop shop.zip          layout: cluster/name",
      "config-center export dev/shop/default ./shop    layout: name",
  }));
  set_handler(*command, session, [&session, options] { return export_configs(session, *options); });
}

}  // namespace cc::cli
