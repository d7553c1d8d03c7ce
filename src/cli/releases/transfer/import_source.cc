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
  const Selection all{.include = {}, .hidden = false, .adopt = false};
  Tree tree;
  if (from == "-" || from.ends_with(".zip")) {
    TRY(const std::string zip, read_file_or_input(from));
    TRY(tree, read_zip_tree(zip, all, {}));
  } else {
    TRY(tree, read_folder(from, all, {}));
  }
  for (const std::string& each : tree.left_out)
    notes.push_back(translated("left out, {}", each));
  return std::move(tree.entries);
}

// The reason why a config cannot be imported; empty: it can.
std::string fault_of(const importers::Config& config, const std::string& environment,
                     const std::map<std::string, std::string>& before) {
  if (config.name.empty()) {
    return translated("the application is missing: import {}/APPLICATION", environment);
  }
  if (const auto key = ConfigKey::parse(fmt::format("{}/{}", environment, config.path())); !key)
    return translated_error(key.error());
  const auto same = before.find(config.path());
  return same == before.end() ? "" : translated("would become {}, like {}", config.path(), same->second);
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

Result<ThirdPartyConfigs> configs_to_import(const ThirdPartySource& source) {
  const importers::ImportedConfigs& found = source.found;
  const std::string& environment = source.options.target.environment;
  ThirdPartyConfigs out;
  if (found.has_all_betas) out.betas.emplace();
  std::string faults;
  std::size_t count = 0;
  for (const importers::Config& each : found.configs) {
    const std::string fault = fault_of(each, environment, out.sources);
    if (!fault.empty()) {
      ++count;
      faults += "\n" + translated("{}: {}", visible(each.source), visible(fault));
      continue;
    }
    const std::string path = each.path();
    if (each.format || each.secret)
      out.tree.listing.configs[path] = {.format = each.format.value_or(format_of_name(each.name)),
                                        .secret = each.secret};
    if (out.betas && each.beta) out.betas->emplace(path, *each.beta);
    out.sources.emplace(path, each.source);
    out.tree.entries.push_back({.name = path, .content = each.content});
  }
  if (count == 0) return out;
  return fail(Code::invalid_argument,
              translated("nothing was imported: {} of {} configs have no valid address. Rename them in the source, or "
                         "exclude them with --exclude",
                         count, found.configs.size()) +
                  faults);
}

void add_source_options(CLI::App& command, SourceOption& option) {
  CLI::Option* const from =
      command
          .add_option("--from", option.kind,
                      "Product of the source: apollo, consul, nacos or spring. With it, the source can also be the URL "
                      "of a running server")
          ->check(one_of({"apollo", "consul", "nacos", "spring"}))
          ->type_name("PRODUCT");
  command.add_option("--exclude", option.exclude, "Exclude this name in the source; may be repeated")
      ->type_name("'*.tmp'");
  const auto add = [&](const char* name, auto& value, const char* type, const char* meaning) {
    return command.add_option(name, value, meaning)->type_name(type)->group(kGroup)->needs(from);
  };
  add("--application", option.applications, "NAME", "Only this application of the source; may be repeated");
  add("--source-environment", option.environment, "NAME",
      "Environment of Apollo or namespace of Nacos; default: the name of the target environment");
  add("--profile", option.profiles, "NAME", "Also this profile of a Spring server; may be repeated");
  add("--label", option.label, "NAME", "Branch or tag of a Spring server");
  add("--strip", option.strip, "PREFIX", "Only keys of Consul with this prefix, which is removed");
  add("--layout", option.layout, "HOW",
      "Layout of Consul's keys: values (each is a config) or spring (NAME,PROFILE/data, or one key for each property)")
      ->check(one_of({"values", "spring"}));
  add("--shared-application", option.shared_application, "NAME",
      "Application for public namespaces and for the files of all applications")
      ->capture_default_str();
  add("--user", option.user, "NAME", "User on the running server");
  command.add_flag("--password-stdin", option.password.from_input, "Read the password of --user from standard input")
      ->group(kGroup);
  add("--password-file", option.password.file, "FILE", "Read the password of --user from a file");
  add("--token-file", option.token_file, "FILE", "Read a token for the running server from a file");
  add("--source-ca-file", option.ca_file, "FILE", "PEM file with CA certificates for the running server");
  add("--source-server", option.server, "URL",
      "To verify: Spring's server or Apollo's config service, if applications do not read from the source");
  add("--source-secrets-file", option.secrets_file, "FILE",
      "To verify: the access keys of Apollo's applications, as lines APPLICATION=SECRET");
}

Result<ThirdPartySource> read_third_party(const SourceOption& option, const std::string& from,
                                          const std::string& include, const ImportTarget& target) {
  importers::Options options{.url = is_server_url(from) ? from : "",
                             .target = target,
                             .environment = option.environment,
                             .applications = option.applications,
                             .profiles = option.profiles,
                             .label = option.label,
                             .strip = option.strip,
                             .layout = option.layout == "values"   ? importers::Layout::values
                                       : option.layout == "spring" ? importers::Layout::spring
                                                                   : importers::Layout::guess,
                             .user = option.user,
                             .password = {},
                             .token = {},
                             .ca_file = option.ca_file};
  options.target.shared_application = option.shared_application;
  std::vector<std::string> notes;
  std::vector<ZipEntry> files;
  if (options.url.empty()) {
    TRY(files, read_export(option, from, notes));
  }
  if (!options.url.empty() || !option.server.empty()) {
    TRY(options.token, token_of(option));
    if (!option.user.empty()) {
      TRY(options.password, password_of(option.password, translated("Password of {}: ", option.user), false));
    }
  }
  ThirdPartySource source{.kind = kind_of(option.kind), .options = std::move(options), .exclude = option.exclude};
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
  for (const std::string& note : notes)
    fmt::print(stderr, "{}\n", visible(note));
  return source;
}

}  // namespace cc::cli
