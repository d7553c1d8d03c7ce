#include "cli/releases/transfer/import_source.h"

#include <algorithm>
#include <cstdlib>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fnmatch.h>

#include "base/system/file.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "client/importers/source.h"
#include "model/migration.h"

namespace cc::cli {
namespace {

using importers::Kind;

const char* const kGroup = "With --from";

Kind kind_of(const std::string& name) {
  if (name == "apollo") return Kind::apollo;
  if (name == "consul") return Kind::consul;
  return name == "nacos" ? Kind::nacos : Kind::spring;
}

Result<std::string> token_of(const SourceOption& option) {
  if (!option.token_file.empty()) {
    TRY(const std::string text, read_file(option.token_file));
    return std::string(trim(text));
  }
  const char* const of_consul = option.kind == "consul" ? std::getenv("CONSUL_HTTP_TOKEN") : nullptr;
  return std::string(of_consul != nullptr ? of_consul : "");
}

Result<std::vector<ZipEntry>> read_export(const SourceOption& option, const std::string& from,
                                          std::vector<std::string>& notes) {
  if (option.kind == "consul") {
    TRY(std::string content, read_file_or_input(from));
    return std::vector<ZipEntry>{{.name = from, .content = std::move(content)}};
  }
  // A dataId can begin with a dot.
  const Selection all{.include = {}, .hidden = option.kind == "nacos", .adopt = false};
  Tree tree;
  if (from == "-" || from.ends_with(".zip")) {
    TRY(const std::string zip, read_file_or_input(from));
    TRY(tree, read_zip_tree(zip, all, {}));
  } else {
    TRY(tree, read_folder(from, all, {}));
  }
  std::erase_if(tree.entries, [](const ZipEntry& each) { return each.name.starts_with(".git/"); });
  for (const std::string& each : tree.left_out)
    notes.push_back(translated("left out, {}", each));
  return std::move(tree.entries);
}

// An import is one revision, which has no room for a long history.
void drop_long_history(Tree& tree) {
  constexpr std::size_t kMaxBytes = 8u << 20;
  std::size_t count = 0, bytes = 0;
  for (const auto& [name, config] : tree.listing.configs) {
    count += config.earlier.size();
    for (const SourceRelease& each : config.earlier)
      bytes += each.content.size();
  }
  if (count <= kMaxEarlierReleases && bytes <= kMaxBytes) return;
  for (auto& [name, config] : tree.listing.configs)
    config.earlier.clear();
  fmt::print(stderr, "{}\n",
             translated("the history is too long for one revision. It is left out, and cannot be added later; to keep "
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

bool ThirdPartySource::selects(const std::string& source, const std::string& name) const {
  const auto matches = [&](const std::vector<std::string>& patterns) {
    return matches_any_pattern(source, patterns) || matches_any_pattern(name, patterns);
  };
  return !matches(exclude) && (include.empty() || matches(include));
}

std::string fault_of(const importers::Config& config, const std::string& environment,
                     const std::map<std::string, std::string>& before) {
  if (config.name.empty()) {
    return translated("the application is missing: use --to {}/APPLICATION", environment);
  }
  if (const auto key = ConfigKey::parse(fmt::format("{}/{}", environment, config.path())); !key)
    return translated_error(key.error());
  const auto same = before.find(config.path());
  return same == before.end() ? "" : translated("would become {}, like {}", config.path(), same->second);
}

void add_to_tree(const importers::Config& config, Tree& tree) {
  if (config.format || config.secret || !config.declared_type.empty()) {
    tree.listing.configs[config.path()] = {.format = config.format.value_or(format_of_name(config.name)),
                                           .secret = config.secret,
                                           .declared_type = config.declared_type,
                                           .encrypted_data_key = config.encrypted_data_key,
                                           .release = config.release,
                                           .earlier = config.earlier};
  }
  tree.entries.push_back({.name = config.path(), .content = config.content});
}

Result<ThirdPartyConfigs> configs_to_import(const ThirdPartySource& source) {
  const importers::ImportedConfigs& found = source.found;
  const std::string& environment = source.options.target.environment;
  ThirdPartyConfigs out;
  std::string faults;
  std::size_t count = 0;
  for (const importers::Config& each : found.configs) {
    const std::string fault = fault_of(each, environment, out.sources);
    if (!fault.empty()) {
      ++count;
      faults += "\n" + translated("{}: {}", visible(each.source), visible(fault));
      continue;
    }
    out.sources.emplace(each.path(), each.source);
    add_to_tree(each, out.tree);
  }
  drop_long_history(out.tree);
  if (count == 0) return out;
  return fail(Code::invalid_argument,
              translated("nothing was imported: {} of {} configs have no valid address. Rename them in the source, or "
                         "exclude them with --exclude",
                         count, found.configs.size()) +
                  faults);
}

void add_source_options(CLI::App& command, SourceOption& option) {
  CLI::Option* const from = command
                                .add_option("--from", option.kind,
                                            "Product to import from: apollo, consul, nacos or spring. The source can "
                                            "then be the URL of a running server")
                                ->check(one_of({"apollo", "consul", "nacos", "spring"}))
                                ->type_name("PRODUCT");
  command.add_option("--exclude", option.exclude, "Exclude this name in the source; may be repeated")
      ->type_name("'*.tmp'");
  const auto add = [&](const char* name, auto& value, const char* type, const char* meaning) {
    return command.add_option(name, value, meaning)->type_name(type)->group(kGroup)->needs(from);
  };
  // A plan names the product itself.
  const auto add_credential = [&](const char* name, auto& value, const char* type, const char* meaning) {
    add(name, value, type, meaning)->remove_needs(from);
  };
  add("--application", option.applications, "NAME", "Only this source application; may be repeated");
  add("--source-environment", option.environment, "NAME",
      "Apollo environment or Nacos namespace; default: the name of the target environment");
  add("--profile", option.profiles, "NAME", "Include this profile from a Spring server; may be repeated");
  add("--label", option.label, "NAME", "Branch or tag of a Spring server");
  add("--strip", option.strip, "PREFIX", "Only Consul keys with this prefix, which is stripped");
  add("--layout", option.layout, "HOW",
      "Consul key layout: values (each is a config) or spring (NAME,PROFILE/data, or one key per property)")
      ->check(one_of({"values", "spring"}));
  add("--shared-application", option.shared_application, "NAME",
      "Application that receives public namespaces and files shared by all applications")
      ->capture_default_str();
  add_credential("--user", option.user, "NAME", "User on the running server");
  command.add_flag("--password-stdin", option.password.from_input, "Read the password of --user from standard input")
      ->group(kGroup);
  add_credential("--password-file", option.password.file, "FILE", "Read the password of --user from a file");
  add_credential("--token-file", option.token_file, "FILE", "Read a token for the running server from a file");
  add_credential("--source-ca-file", option.ca_file, "FILE", "PEM file with CA certificates for the running server");
  add("--source-server", option.server, "URL",
      "For verification: the Spring server or Apollo config service, if applications do not read from the source");
  add_credential("--source-secrets-file", option.secrets_file, "FILE",
                 "For verification: client credentials, one USER=PASSWORD or APPLICATION=ACCESS_KEY per line");
  command
      .add_flag("--source-read-all", option.read_all,
                "For verification: include reads that register an instance in Apollo's instance lists")
      ->group(kGroup);
}

Result<> add_credentials(const SourceOption& option, importers::Options& into) {
  into.user = option.user;
  into.ca_file = option.ca_file;
  TRY(into.token, token_of(option));
  if (!option.user.empty()) {
    TRY(into.password, password_of(option.password, translated("Password for {}: ", visible(option.user)), false));
  }
  return {};
}

Result<importers::Options> importer_options(const SourceOption& option, const std::string& from,
                                            const ImportTarget& target) {
  importers::Options options{.url = is_server_url(from) ? from : "",
                             .target = target,
                             .environment = option.environment,
                             .applications = option.applications,
                             .profiles = option.profiles,
                             .label = option.label,
                             .strip = option.strip,
                             .layout = option.layout == "values"   ? importers::Layout::values
                                       : option.layout == "spring" ? importers::Layout::spring
                                                                   : importers::Layout::guess};
  options.target.shared_application = option.shared_application;
  if (!options.url.empty() || !option.server.empty()) TRYV(add_credentials(option, options));
  return options;
}

Result<ThirdPartySource> read_third_party(const SourceOption& option, const std::string& from,
                                          const std::string& include, const ImportTarget& target, bool with_history) {
  TRY(importers::Options options, importer_options(option, from, target));
  options.with_history = with_history;
  std::vector<std::string> notes;
  std::vector<ZipEntry> files;
  if (options.url.empty()) {
    TRY(files, read_export(option, from, notes));
  }
  ThirdPartySource source{.kind = kind_of(option.kind), .options = std::move(options), .exclude = option.exclude};
  if (source.kind == Kind::nacos || source.kind == Kind::consul) source.export_files = files;
  if (!include.empty()) source.include.push_back(include);
  importers::ImportedConfigs& found = source.found;
  {
    const Waiting waiting(translated("reading {}", visible(from)));
    TRY(found, importers::read_source(source.kind, source.options, std::move(files)));
  }
  source.excluded = std::erase_if(
      found.configs, [&](const importers::Config& each) { return !source.selects(each.source, each.name); });
  for (const ErrorValue& note : found.notes)
    notes.push_back(translated_phrase(note));
  for (const importers::Config& each : found.configs) {
    for (const Error& why : each.left_behind)
      notes.push_back(translated("{}: {}", each.source, translated_error(why)));
  }
  for (const std::string& note : notes)
    fmt::print(stderr, "{}\n", visible(note));
  return source;
}

}  // namespace cc::cli
