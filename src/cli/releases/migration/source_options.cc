#include "cli/releases/migration/source_options.h"

#include <cstdlib>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/system/file.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/releases/transfer/config_tree.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

using importers::SourceKind;
using importers::ThirdPartySource;

const char* const kCredentialGroup = "Login at the old server";
const char* const kVerificationGroup = "Verification";

Result<std::string> read_source_token(const SourceFlags& flags) {
  if (!flags.token_file.empty()) {
    TRY(const std::string text, read_file(flags.token_file));
    return std::string(trim(text));
  }
  const char* const consul_token = flags.product == "consul" ? std::getenv("CONSUL_HTTP_TOKEN") : nullptr;
  return std::string(consul_token != nullptr ? consul_token : "");
}

Result<std::vector<ZipEntry>> read_export(const SourceFlags& flags, const std::string& location,
                                          std::vector<std::string>& notes) {
  if (flags.product == "consul") {
    TRY(std::string content, read_file_or_stdin(location));
    return std::vector<ZipEntry>{{.name = location, .content = std::move(content)}};
  }
  // A dataId can begin with a dot.
  const TreeReadOptions read_options{
      .include_glob = {}, .include_hidden = flags.product == "nacos", .convert_third_party_layout = false};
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

}  // namespace

SourceKind SourceFlags::kind() const {
  if (product == "apollo") return SourceKind::apollo;
  if (product == "consul") return SourceKind::consul;
  return product == "nacos" ? SourceKind::nacos : SourceKind::spring;
}

CLI::Option* add_product_options(CLI::App& command, SourceFlags& flags, const std::vector<std::string>& products) {
  CLI::Option* const from = command.add_option("--from", flags.product, "Product that has the configs")
                                ->check(one_of(products))
                                ->type_name(fmt::to_string(fmt::join(products, "|")));
  const auto add = [&](const char* name, auto& value, const char* type, const char* description) {
    return command.add_option(name, value, description)->type_name(type)->needs(from);
  };
  add("--source-environment", flags.environment, "NAME",
      "Apollo environment or Nacos namespace; default: the name of the target environment");
  add("--source-server", flags.read_url, "URL",
      "The Spring server or Apollo config service, if applications do not read from the source");
  add("--shared-application", flags.shared_application, "NAME",
      "Application that receives public namespaces and files shared by all applications")
      ->capture_default_str();
  return from;
}

void add_selection_options(CLI::App& command, SourceFlags& flags) {
  const auto add = [&](const char* name, auto& value, const char* type, const char* description) {
    return command.add_option(name, value, description)->type_name(type)->needs("--from");
  };
  add("--application", flags.applications, "NAME", "Only this source application; may be repeated");
  add("--profile", flags.profiles, "NAME", "Include this profile from a Spring server; may be repeated");
  add("--label", flags.label, "NAME", "Branch or tag of a Spring server");
  add("--strip", flags.strip_prefix, "PATH", "Only Consul keys with this prefix, which is stripped");
  add("--layout", flags.layout, "HOW",
      "Consul key layout: values (each is a config) or spring (NAME,PROFILE/data, or one key per property)")
      ->check(one_of({"values", "spring"}));
}

void add_credential_options(CLI::App& command, SourceFlags& flags) {
  const auto add = [&](const char* name, auto& value, const char* type, const char* description) {
    command.add_option(name, value, description)->type_name(type)->group(kCredentialGroup);
  };
  add("--user", flags.user, "NAME", "User on the running server");
  command
      .add_flag("--password-stdin", flags.password_source.from_stdin, "Read the password of --user from standard input")
      ->group(kCredentialGroup);
  add("--password-file", flags.password_source.file, "FILE", "Read the password of --user from a file");
  add("--token-file", flags.token_file, "FILE", "Read a token for the running server from a file");
  add("--source-ca-file", flags.ca_file, "FILE", "PEM file with CA certificates for the running server");
}

void add_verification_options(CLI::App& command, SourceFlags& flags) {
  command
      .add_option("--source-secrets-file", flags.secrets_file,
                  "Client credentials, one USER=PASSWORD or APPLICATION=ACCESS_KEY per line")
      ->type_name("FILE")
      ->group(kVerificationGroup);
  command
      .add_flag("--source-read-all", flags.verify_all_reads,
                "Include reads that register an instance in Apollo's instance lists")
      ->group(kVerificationGroup);
}

bool is_server_url(std::string_view text) {
  return text.starts_with("http://") || text.starts_with("https://");
}

Result<> load_source_credentials(const SourceFlags& flags, importers::SourceOptions& out) {
  out.user = flags.user;
  out.ca_file = flags.ca_file;
  TRY(out.token, read_source_token(flags));
  if (!flags.user.empty()) {
    TRY(out.password,
        read_password(flags.password_source, tr("Password for {}: ", escape_for_terminal(flags.user)), false));
  }
  return {};
}

Result<importers::SourceOptions> make_importer_options(const SourceFlags& flags, const std::string& location,
                                                       const ImportTarget& target) {
  importers::SourceOptions options{.url = is_server_url(location) ? location : "",
                                   .target = target,
                                   .environment = flags.environment,
                                   .applications = flags.applications,
                                   .profiles = flags.profiles,
                                   .git_label = flags.label,
                                   .strip_prefix = flags.strip_prefix,
                                   .layout = flags.layout == "values"   ? importers::ConsulLayout::values
                                             : flags.layout == "spring" ? importers::ConsulLayout::spring
                                                                        : importers::ConsulLayout::auto_detect};
  options.target.shared_application = flags.shared_application;
  if (!options.url.empty() || !flags.read_url.empty()) TRYV(load_source_credentials(flags, options));
  return options;
}

Result<ThirdPartySource> read_third_party_source(const SourceFlags& flags, const ImportOptions& import,
                                                 const ImportTarget& target, bool with_history) {
  const std::string &location = import.source_path, &include_glob = import.read_options.include_glob;
  TRY(importers::SourceOptions options, make_importer_options(flags, location, target));
  options.include_history = with_history;
  std::vector<std::string> notes;
  std::vector<ZipEntry> files;
  if (options.url.empty()) {
    TRY(files, read_export(flags, location, notes));
  }
  ThirdPartySource source{
      .kind = flags.kind(), .options = std::move(options), .exclude_patterns = import.exclude_patterns};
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
