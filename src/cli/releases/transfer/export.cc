#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/system/zip.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/release_output.h"
#include "cli/releases/transfer/config_folder.h"
#include "cli/releases/transfer/folder_revisions.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/configs/transfer.h"
#include "contract/places/applications.h"

namespace cc::cli {
namespace {

constexpr std::uint64_t kMaxExported = 4ull << 30;

struct ExportOptions {
  std::string where, to;
  bool by_application = false, force = false;
};

Result<Tree> fetch(Session& session, const std::string& environment, const std::string& application) {
  http::ClientRequest request = application.empty()
                                    ? client::request_of(contract::kExportEnvironment, {environment})
                                    : client::request_of(contract::kExportApplication, {environment, application});
  request.wait = std::chrono::minutes(5);
  const Waiting waiting(translated("exporting {}", environment + (application.empty() ? "" : "/" + application)));
  auto answer = session.call(std::move(request));
  if (!answer && answer.error().code == Code::exhausted && application.empty()) {
    answer = fail(std::move(answer).error().with_advice(
        translated("\nExport it in parts, which may come from different revisions, with: --by-application")));
  }
  TRY(const http::ClientResponse zip, std::move(answer));
  Tree tree;
  TRY(tree.entries, read_zip(zip.body, kMaxExported));
  TRY(tree.listing, extract_manifest(tree.entries));
  return tree;
}

Result<Tree> fetch_by_application(Session& session, const std::string& environment) {
  TRYV(session.call(contract::kReadEnvironment, {environment}));
  TRY(const auto applications, session.list(contract::kListApplications));
  Tree all;
  for (const Application& each : applications) {
    const std::string& name = each.name;
    TRY(Tree tree, fetch(session, environment, name));
    for (ZipEntry& entry : tree.entries)
      all.entries.push_back({fmt::format("{}/{}", name, entry.name), std::move(entry.content)});
    ExportManifest listing = prefix_manifest(name, std::move(tree.listing));
    if (!listing.origin.cluster_id.empty()) all.listing.origin = std::move(listing.origin);
    all.listing.configs.merge(listing.configs);
  }
  return all;
}

// For prod/shop/default: keeps only that cluster, without its folder.
Result<Tree> only_cluster(Tree tree, const std::string& where, const std::string& cluster) {
  const std::string folder = cluster + "/";
  Tree out;
  for (ZipEntry& entry : tree.entries) {
    if (!entry.name.starts_with(folder)) continue;
    entry.name.erase(0, folder.size());
    if (entry.name == kManifestFile) {
      return fail(Code::invalid_argument, translated("{0} contains a config named {1}, which is also the name of the "
                                                     "manifest in the folder: export {2} instead",
                                                     where, kManifestFile, where.substr(0, where.rfind('/'))));
    }
    out.entries.push_back(std::move(entry));
  }
  out.listing = manifest_of_folder(cluster, tree.listing);
  return out;
}

// Returns an error if the export would replace edited files.
Result<> check_replaced(const ExportOptions& options, const Tree& tree) {
  if (options.to == "-") return {};
  std::vector<std::string> edited;
  if (!options.to.ends_with(".zip")) {
    edited = edited_files(options.to, tree);
  } else if (const auto zip = read_file(options.to); zip && !zip->empty()) {
    edited = edited_entries(*zip);
  }
  if (edited.empty()) return {};
  return fail(Code::conflict,
              translated_plural(edited.size(),
                                "{} file in {} was edited since the last export and would be replaced; import the "
                                "changes, export to another folder, or use --force:\n{}",
                                "{} files in {} were edited since the last export and would be replaced; import the "
                                "changes, export to another folder, or use --force:\n{}",
                                edited.size(), options.to,
                                escape_lines_for_terminal(fmt::format("{}", fmt::join(edited, "\n")))));
}

std::vector<std::string> masked_files(const Tree& tree) {
  std::vector<std::string> names;
  for (const ZipEntry& entry : tree.entries) {
    const ManifestEntry* const config = tree.listing.find(entry.name);
    if (config != nullptr && config->secret && entry.content == kMask) names.push_back(entry.name);
  }
  return names;
}

Result<> export_configs(Session& session, const ExportOptions& options) {
  TRY(const Where where, parse_where(options.where));
  if (where.environment.empty() || !where.name_prefix.empty()) {
    return wrong_usage(
        translated("specify what to export: ENVIRONMENT, ENVIRONMENT/APPLICATION or ENVIRONMENT/APPLICATION/CLUSTER"));
  }
  if (options.to.empty()) return wrong_usage(translated("specify the target: a folder, a .zip file, or -"));
  if (options.by_application && !where.application.empty())
    return wrong_usage(translated("--by-application requires a whole environment"));
  TRY(Tree tree, options.by_application ? fetch_by_application(session, where.environment)
                                        : fetch(session, where.environment, where.application));
  if (!where.cluster.empty()) {
    TRY(tree, only_cluster(std::move(tree), options.where, where.cluster));
  }
  if (tree.entries.empty()) return fail(Code::not_found, translated("there are no configs in {}", options.where));

  TRYV(renew_revisions(session, options.to));
  if (!options.force) TRYV(check_replaced(options, tree));
  TRYV(write_tree(options.to, tree));
  const std::vector<std::string> masked = masked_files(tree);
  for (const std::string& name : masked) {
    fmt::print(stderr, "{}",
               translated("warning: {} is secret and was exported as ***: its content requires the reveal permission\n",
                          escape_lines_for_terminal(name)));
  }
  if (options.to == "-") return {};
  const std::size_t count = tree.entries.size();
  return session.print({{"to", options.to}, {"configs", count}, {"masked", boost::json::value_from(masked)}}, [&] {
    return translated_plural(count, "exported {} config to {}\n", "exported {} configs to {}\n", count, options.to);
  });
}

}  // namespace

void add_export(CLI::App& root, Session& session) {
  auto options = std::make_shared<ExportOptions>();
  CLI::App* command = add_command(root, "export", "Write published configs to a folder or a zip file");
  command->add_option("where", options->where, "environment[/application[/cluster]]")->required()->type_name("WHERE");
  command->add_option("to", options->to, "A folder, a .zip file, or - for a zip on standard output")
      ->required()
      ->type_name("DIR|ZIP");
  command->add_flag("--by-application", options->by_application,
                    "Export one application at a time; the result may not be a consistent snapshot");
  command->add_flag("--force", options->force, "Also replace files that were edited since the last export");
  command->footer(examples({
      "config-center export dev ./dev                  layout: application/cluster/name",
      "config-center export dev/shop shop.zip          layout: cluster/name",
      "config-center export dev/shop/default ./shop    layout: name",
  }));
  on_run(*command, session, [&session, options] { return export_configs(session, *options); });
}

}  // namespace cc::cli
