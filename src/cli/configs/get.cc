#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/file.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/release_output.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/suggestion.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/typed_names.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/properties_text.h"

namespace cc::cli {
namespace {

constexpr unsigned kForOwner = 0600, kForAll = 0666;  // modes of new files, before the umask is applied

struct GetOptions {
  std::string key, name, gray, output_file, profiles, configs, as = "properties";
  std::optional<std::uint64_t> version, if_none_match;
  bool merged = false, resolve = false, sealed = false;
  ReadConsistency read_consistency;
};

// Prints the value of the key `options.name`, or all keys below it.
Result<> print_value(Session& session, const GetOptions& options, const FlatKeys& keys) {
  const std::string& name = options.name;
  if (const auto found = std::ranges::find(keys, name, &FlatKey::key); found != keys.end()) {
    return session.print({{"key", options.key}, {"name", name}, {"value", found->value}},
                         [&] { return for_output(found->value + "\n"); });
  }
  FlatKeys below;
  boost::json::object values;
  std::vector<std::string> names;
  for (const FlatKey& each : keys) {
    names.push_back(each.key);
    if (!each.key.starts_with(name + ".") && !each.key.starts_with(name + "[")) continue;
    below.push_back(each);
    values[each.key] = each.value;
  }
  if (below.empty()) {
    return fail(Code::not_found,
                translated("{} has no key \"{}\"", options.key, name) + did_you_mean(near_miss(name, names)));
  }
  return session.print({{"key", options.key}, {"name", name}, {"values", values}},
                       [&] { return for_output(properties_text(below)); });
}

// Reads the config as an application without profiles does.
Result<> print_value_of_config(Session& session, const GetOptions& options, const http::ClientResponse& config) {
  if (is_masked(config)) return fail(reveal_required(options.key));
  TRY(const Format format, parse_format(config.header("X-Config-Format")));
  if (!has_flat_keys(format))
    return wrong_usage(translated("{} is in {} format, which has no keys", options.key, to_string(format)));
  TRY(const FlatDocuments documents, flatten(format, config.body));
  FlatKeys keys;
  merge(keys, documents, std::vector<std::string>{"default"});
  return print_value(session, options, keys);
}

// Gets all configs of an application as one document.
Result<> get_merged(Session& session, const GetOptions& options) {
  TRY(const Where where, parse_where(options.key));
  if (where.application.empty() || !where.name_prefix.empty()) {
    return wrong_usage(translated(
        "{} is not an application. Use environment/application or environment/application/cluster", options.key));
  }
  contract::ConfigsToMerge wanted{.environment = where.environment,
                                  .application = where.application,
                                  .cluster = where.cluster.empty() ? "default" : where.cluster,
                                  .resolve = options.resolve};
  if (!options.profiles.empty()) wanted.profiles = options.profiles;
  if (!options.configs.empty()) wanted.configs = options.configs;
  if (options.as != "properties") wanted.as = options.as;
  TRY(const http::ClientResponse response,
      session.call(client::consistent(client::request_of(contract::kReadMerged, wanted), options.read_consistency)));
  TRY(const auto merged, client::response_of(contract::kReadMerged, response));
  FlatKeys keys;
  for (const auto& [key, value] : merged.keys)
    keys.push_back({key, value});
  TRYV(check_sources(session, options.key, merged.sources));
  if (!merged.left_out.empty())
    session.add_notice(translated("left out: {}; include them with --configs", visible(list_text(merged.left_out))));
  if (!options.name.empty()) return print_value(session, options, keys);
  const std::string text = merged.document ? *merged.document : properties_text(keys);
  if (!options.output_file.empty() && options.output_file != "-")
    return write_output_file(options.output_file, text, merged.secret ? kForOwner : kForAll);
  return session.print(merged.json, [&] { return for_output(text); });
}

Result<> get(Session& session, const GetOptions& options) {
  if (options.merged) return get_merged(session, options);
  TRY(const ConfigKey key, parse_key(options.key));
  const contract::ConfigToRead wanted{.key = key,
                                      .version = options.version,
                                      .gray = options.gray,
                                      .if_none_match = etag_of(options.if_none_match),
                                      .values = options.sealed ? contract::kSealedValues : ""};
  TRY(const http::ClientResponse answer,
      session.call(client::consistent(client::request_of(contract::kReadConfig, wanted), options.read_consistency)));
  const bool for_person = session.output == Output::table;
  if (answer.status == 304) {
    if (!for_person) return session.print({{"key", options.key}, {"changed", false}}, {});
    fmt::print(stderr, "{}", translated("{} has not changed since revision {}\n", options.key, *options.if_none_match));
    return {};
  }
  if (!options.name.empty()) return print_value_of_config(session, options, answer);
  const bool to_file = !options.output_file.empty() && options.output_file != "-";
  const bool secret = !answer.header("X-Config-Secret").empty(), masked = is_masked(answer);
  // Only JSON and YAML can say that the content is a placeholder.
  if (masked && (to_file || for_person)) return fail(reveal_required(options.key));
  if (masked) fmt::print(stderr, "{}\n", reveal_required(options.key).message);
  if (to_file) {
    TRYV(write_output_file(options.output_file, answer.body, secret ? kForOwner : kForAll));
    if (for_person) {
      fmt::print(stderr, "{}",
                 translated("wrote {}: release {}, revision {}\n", options.output_file,
                            answer.header("X-Config-Version"), answer.header("X-Config-Revision")));
      return {};
    }
  }
  const auto number = [&](std::string_view name) {
    return boost::json::value(std::strtoull(std::string(answer.header(name)).c_str(), nullptr, 10));
  };
  boost::json::object output = {{"key", options.key},
                                {"version", number("X-Config-Version")},
                                {"revision", number("X-Config-Revision")},
                                {"format", answer.header("X-Config-Format")},
                                {"secret", secret},
                                {"masked", masked},
                                {"md5", answer.header("X-Config-Md5")}};
  if (const std::string_view gray = answer.header("X-Config-Gray"); !gray.empty()) output["gray"] = gray;
  if (to_file) {
    output["to"] = options.output_file;
  } else {
    output["content"] = answer.body;
  }
  return session.print(output, [&] { return for_output(answer.body); });
}

}  // namespace

void add_get(CLI::App& root, Session& session) {
  auto options = std::make_shared<GetOptions>();
  CLI::App* command = add_command(root, "get", "Print a config exactly as published; -o json adds its metadata");
  command->add_option("config", options->key, "environment/application/cluster/name; omit the name with --merged")
      ->required()
      ->type_name("CONFIG");
  CLI::Option* name = command
                          ->add_option("key", options->name,
                                       "Print only the value of this key, such as pool.size, or the keys under it")
                          ->type_name("KEY");
  CLI::Option* version =
      command->add_option("--release", options->version, "Print this release instead of the current one")
          ->check(positive())
          ->type_name("N");
  command
      ->add_option(
          "--gray", options->gray,
          "Print this gray release; main: the release for all instances; @REVISION: earlier content from the history")
      ->excludes(version)
      ->type_name("NAME");
  command
      ->add_option("--if-none-match", options->if_none_match, "Print nothing if the config is still at this revision")
      ->check(whole_number())
      ->type_name("REVISION");
  command
      ->add_option("--output-file", options->output_file,
                   "Write to this file instead: an existing file is replaced atomically and keeps its mode; a new file "
                   "with a secret config has mode 0600; - for standard output")
      ->excludes(name)
      ->type_name("FILE");
  command->add_flag("--encrypted", options->sealed,
                    "Leave encrypted values as published, so that you can copy them elsewhere");
  CLI::Option* merged = command->add_flag("--merged", options->merged,
                                          "Merge an application's configs into keys and values, as Spring Boot does");
  command->add_option("--profiles", options->profiles, "With --merged: profiles, such as dev,eu; the last one wins")
      ->needs(merged)
      ->type_name("NAMES");
  command
      ->add_option("--configs", options->configs,
                   "With --merged: names without profile or extension; the last one wins. Default: application")
      ->needs(merged)
      ->type_name("NAMES");
  command->add_flag("--resolve", options->resolve, "With --merged: resolve placeholders such as ${server.port}")
      ->needs(merged);
  command->add_option("--as", options->as, "With --merged: properties, yaml or json")
      ->needs(merged)
      ->excludes(name)
      ->check(one_of({"properties", "yaml", "json"}))
      ->capture_default_str()
      ->type_name("FORMAT");
  add_consistency_options(*command, options->read_consistency);
  command->footer(examples({
      "config-center get dev/shop/default/application.yaml",
      "config-center get dev/shop/default/application.yaml server.port",
      "config-center get dev/shop/default/application.yaml --release 1",
      "config-center get dev/shop/default/application.yaml --gray canary",
      "config-center get dev/shop/default/application.yaml --output-file application.yaml",
      "config-center get dev/shop/default/application.yaml -o json",
      "config-center get dev/shop/default/application.yaml --consistency strong",
      "config-center get dev/shop --merged --profiles dev --as yaml",
  }));
  on_run(*command, session, [&session, options] { return get(session, *options); });
}

}  // namespace cc::cli
