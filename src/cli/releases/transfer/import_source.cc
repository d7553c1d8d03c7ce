#include "cli/releases/transfer/import_source.h"

#include <algorithm>
#include <cstdlib>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fnmatch.h>

#include "base/system/file.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "importers/source.h"
#include "model/migration.h"

namespace cc::cli {
namespace {

using importers::SourceKind;

const char* const kSourceOptionGroup = "With --from";

SourceKind parse_importer_kind(const std::string& name) {
  if (name == "apollo") return SourceKind::apollo;
  if (name == "consul") return SourceKind::consul;
  return name == "nacos" ? SourceKind::nacos : SourceKind::spring;
}

Result<std::string> read_source_token(const ImportSourceFlags& source_flags) {
  if (!source_flags.token_file.empty()) {
    TRY(const std::string text, read_file(source_flags.token_file));
    return std::string(trim(text));
  }
  const char* const consul_token = source_flags.product == "consul" ? std::getenv("CONSUL_HTTP_TOKEN") : nullptr;
  return std::string(consul_token != nullptr ? consul_token : "");
}

Result<std::vector<ZipEntry>> read_export(const ImportSourceFlags& source_flags, const std::string& location,
                                          std::vector<std::string>& notes) {
  if (source_flags.product == "consul") {
    TRY(std::string content, read_file_or_stdin(location));
    return std::vector<ZipEntry>{{.name = location, .content = std::move(content)}};
  }
  // A dataId can begin with a dot.
  const TreeReadOptions read_options{
      .include_glob = {}, .include_hidden = source_flags.product == "nacos", .convert_third_party_layout = false};
  ConfigTree tree;
  if (location == "-" || location.ends_with(".zip")) {
    TRY(const std::string zip, read_file_or_stdin(location));
    TRY(tree, read_zip_tree(zip, read_options, {}));
  } else {
    TRY(tree, read_directory_tree(location, read_options, {}));
  }
  std::erase_if(tree.entries, [](const ZipEntry& entry) { return entry.name.starts_with(".git/"); });
  for (const std::string& message : tree.skip_messages)
    notes.push_back(tr("left out, {}", message));
  return std::move(tree.entries);
}

// An import is one revision, which has no room for a long history.
void drop_long_history(ConfigTree& tree) {
  constexpr std::size_t kMaxBytes = 8u << 20;
  std::size_t count = 0, bytes = 0;
  for (const auto& [name, config] : tree.manifest.configs) {
    count += config.earlier_releases.size();
    for (const ThirdPartyRelease& release : config.earlier_releases)
      bytes += release.content.size();
  }
  if (count <= kMaxReleasesPerImport && bytes <= kMaxBytes) return;
  for (auto& [name, config] : tree.manifest.configs)
    config.earlier_releases.clear();
  fmt::print(stderr, "{}\n",
             tr("the history is too long for one revision. It is left out, and cannot be added later; to keep "
                "it, migrate with --plan instead"));
}

}  // namespace

bool is_server_url(std::string_view text) {
  return text.starts_with("http://") || text.starts_with("https://");
}

bool matches_any_pattern(const std::string& path, const std::vector<std::string>& patterns) {
  return std::ranges::any_of(patterns, [&](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), path.c_str(), 0) == 0 ||
           ::fnmatch(pattern.c_str(), path.substr(path.rfind('/') + 1).c_str(), 0) == 0;
  });
}

bool ThirdPartySource::is_selected(const std::string& source_name, const std::string& target_name) const {
  const auto matches = [&](const std::vector<std::string>& patterns) {
    return matches_any_pattern(source_name, patterns) || matches_any_pattern(target_name, patterns);
  };
  return !matches(exclude_patterns) && (include_patterns.empty() || matches(include_patterns));
}

std::string describe_import_problem(const importers::SourceConfig& config, const std::string& environment,
                                    const std::map<std::string, std::string>& sources_by_path) {
  if (config.name.empty()) {
    return tr("the application is missing: use --to {}/APPLICATION", environment);
  }
  if (const auto address = ConfigAddress::parse(fmt::format("{}/{}", environment, config.path())); !address)
    return localize_error(address.error());
  const auto duplicate = sources_by_path.find(config.path());
  return duplicate == sources_by_path.end() ? "" : tr("would become {}, like {}", config.path(), duplicate->second);
}

void add_to_tree(const importers::SourceConfig& config, ConfigTree& tree) {
  if (config.format || config.is_secret || !config.declared_type.empty()) {
    tree.manifest.configs[config.path()] = {.format = config.format.value_or(format_from_extension(config.name)),
                                            .secret = config.is_secret,
                                            .declared_type = config.declared_type,
                                            .encrypted_data_key = config.encrypted_data_key,
                                            .release = config.release,
                                            .earlier_releases = config.history};
  }
  tree.entries.push_back({.name = config.path(), .content = config.content});
}

Result<ImportTree> build_import_tree(const ThirdPartySource& source) {
  const importers::ImportedConfigs& found = source.imported;
  const std::string& environment = source.options.target.environment;
  ImportTree out;
  std::string problems;
  std::size_t count = 0;
  for (const importers::SourceConfig& config : found.configs) {
    const std::string problem = describe_import_problem(config, environment, out.source_names);
    if (!problem.empty()) {
      ++count;
      problems += "\n" + tr("{}: {}", escape_for_terminal(config.source_name), escape_for_terminal(problem));
      continue;
    }
    out.source_names.emplace(config.path(), config.source_name);
    add_to_tree(config, out.tree);
  }
  drop_long_history(out.tree);
  if (count == 0) return out;
  return fail(Code::invalid_argument,
              tr("nothing was imported: {} of {} configs have no valid address. Rename them in the source, or "
                 "exclude them with --exclude",
                 count, found.configs.size()) +
                  problems);
}

void add_import_source_flags(CLI::App& command, ImportSourceFlags& source_flags) {
  CLI::Option* const from_option =
      command
          .add_option("--from", source_flags.product,
                      "Product to import from: apollo, consul, nacos or spring. The source can "
                      "then be the URL of a running server")
          ->check(one_of({"apollo", "consul", "nacos", "spring"}))
          ->type_name("PRODUCT");
  command.add_option("--exclude", source_flags.exclude_patterns, "Exclude this name in the source; may be repeated")
      ->type_name("'*.tmp'");
  const auto add = [&](const char* name, auto& value, const char* type, const char* description) {
    return command.add_option(name, value, description)->type_name(type)->group(kSourceOptionGroup)->needs(from_option);
  };
  // A plan names the product itself.
  const auto add_credential = [&](const char* name, auto& value, const char* type, const char* description) {
    add(name, value, type, description)->remove_needs(from_option);
  };
  add("--application", source_flags.applications, "NAME", "Only this source application; may be repeated");
  add("--source-environment", source_flags.environment, "NAME",
      "Apollo environment or Nacos namespace; default: the name of the target environment");
  add("--profile", source_flags.profiles, "NAME", "Include this profile from a Spring server; may be repeated");
  add("--label", source_flags.label, "NAME", "Branch or tag of a Spring server");
  add("--strip", source_flags.strip_prefix, "PATH", "Only Consul keys with this prefix, which is stripped");
  add("--layout", source_flags.layout, "HOW",
      "Consul key layout: values (each is a config) or spring (NAME,PROFILE/data, or one key per property)")
      ->check(one_of({"values", "spring"}));
  add("--shared-application", source_flags.shared_application, "NAME",
      "Application that receives public namespaces and files shared by all applications")
      ->capture_default_str();
  add_credential("--user", source_flags.user, "NAME", "User on the running server");
  command
      .add_flag("--password-stdin", source_flags.password_source.from_stdin,
                "Read the password of --user from standard input")
      ->group(kSourceOptionGroup);
  add_credential("--password-file", source_flags.password_source.file, "FILE",
                 "Read the password of --user from a file");
  add_credential("--token-file", source_flags.token_file, "FILE", "Read a token for the running server from a file");
  add_credential("--source-ca-file", source_flags.ca_file, "FILE",
                 "PEM file with CA certificates for the running server");
  add("--source-server", source_flags.verify_server_url, "URL",
      "For verification: the Spring server or Apollo config service, if applications do not read from the source");
  add_credential("--source-secrets-file", source_flags.secrets_file, "FILE",
                 "For verification: client credentials, one USER=PASSWORD or APPLICATION=ACCESS_KEY per line");
  command
      .add_flag("--source-read-all", source_flags.verify_all_reads,
                "For verification: include reads that register an instance in Apollo's instance lists")
      ->group(kSourceOptionGroup);
}

Result<> load_source_credentials(const ImportSourceFlags& source_flags, importers::SourceOptions& out) {
  out.user = source_flags.user;
  out.ca_file = source_flags.ca_file;
  TRY(out.token, read_source_token(source_flags));
  if (!source_flags.user.empty()) {
    TRY(out.password, read_password(source_flags.password_source,
                                    tr("Password for {}: ", escape_for_terminal(source_flags.user)), false));
  }
  return {};
}

Result<importers::SourceOptions> make_importer_options(const ImportSourceFlags& source_flags,
                                                       const std::string& location, const ImportTarget& target) {
  importers::SourceOptions options{.url = is_server_url(location) ? location : "",
                                   .target = target,
                                   .environment = source_flags.environment,
                                   .applications = source_flags.applications,
                                   .profiles = source_flags.profiles,
                                   .git_label = source_flags.label,
                                   .strip_prefix = source_flags.strip_prefix,
                                   .layout = source_flags.layout == "values"   ? importers::ConsulLayout::values
                                             : source_flags.layout == "spring" ? importers::ConsulLayout::spring
                                                                               : importers::ConsulLayout::auto_detect};
  options.target.shared_application = source_flags.shared_application;
  if (!options.url.empty() || !source_flags.verify_server_url.empty())
    TRYV(load_source_credentials(source_flags, options));
  return options;
}

Result<ThirdPartySource> read_third_party_source(const ImportSourceFlags& source_flags, const std::string& location,
                                                 const std::string& include_glob, const ImportTarget& target,
                                                 bool with_history) {
  TRY(importers::SourceOptions options, make_importer_options(source_flags, location, target));
  options.include_history = with_history;
  std::vector<std::string> notes;
  std::vector<ZipEntry> files;
  if (options.url.empty()) {
    TRY(files, read_export(source_flags, location, notes));
  }
  ThirdPartySource source{.kind = parse_importer_kind(source_flags.product),
                          .options = std::move(options),
                          .exclude_patterns = source_flags.exclude_patterns};
  if (source.kind == SourceKind::nacos || source.kind == SourceKind::consul) source.export_files = files;
  if (!include_glob.empty()) source.include_patterns.push_back(include_glob);
  importers::ImportedConfigs& found = source.imported;
  {
    const WaitIndicator waiting(tr("reading {}", escape_for_terminal(location)));
    TRY(found, importers::read_source_configs(source.kind, source.options, std::move(files)));
  }
  source.excluded_count = std::erase_if(found.configs, [&](const importers::SourceConfig& config) {
    return !source.is_selected(config.source_name, config.name);
  });
  for (const MessageArg& note : found.notes)
    notes.push_back(localize_message(note));
  for (const importers::SourceConfig& config : found.configs) {
    for (const Error& error : config.unsupported_features)
      notes.push_back(tr("{}: {}", config.source_name, localize_error(error)));
  }
  for (const std::string& note : notes)
    fmt::print(stderr, "{}\n", escape_for_terminal(note));
  return source;
}

}  // namespace cc::cli
