#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/release_output.h"
#include "cli/configs/seen_releases.h"
#include "cli/i18n.h"
#include "cli/name_validation.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/suggestion.h"
#include "cli/terminal.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/properties_text.h"
#include "model/encrypted_content.h"

namespace cc::cli {
namespace {

struct GetOptions {
  std::string address, key, output_file, profiles, configs, output_format = "properties";
  std::optional<std::uint64_t> release_number, change_number, if_none_match;
  bool merged = false, resolve = false, encrypted = false;
  ReadConsistency read_consistency;
};

bool is_key_at_or_below(std::string_view key, const std::string& name) {
  return key == name || key.starts_with(name + ".") || key.starts_with(name + "[");
}

// Prints the value of the key `options.name`, or all keys below it.
Result<> print_value(Session& session, const GetOptions& options, const FlatKeyValues& keys) {
  const std::string& name = options.key;
  if (const auto found = std::ranges::find(keys, name, &FlatKeyValue::key); found != keys.end()) {
    return session.print({{"address", options.address}, {"name", name}, {"value", found->value}},
                         [&] { return escape_control_chars_if_tty(found->value + "\n"); });
  }
  FlatKeyValues children;
  boost::json::object values;
  std::vector<std::string> names;
  for (const FlatKeyValue& entry : keys) {
    names.push_back(entry.key);
    if (!is_key_at_or_below(entry.key, name)) continue;
    children.push_back(entry);
    values[entry.key] = entry.value;
  }
  if (children.empty()) {
    return fail(Code::not_found,
                tr("{} has no key \"{}\"", options.address, name) + format_suggestion(suggest_name(name, names)));
  }
  return session.print({{"address", options.address}, {"name", name}, {"values", values}},
                       [&] { return escape_control_chars_if_tty(format_properties(children)); });
}

// Reads the config as an application without profiles does.
Result<FlatKeyValues> parse_config_keys(const GetOptions& options, const http::ClientResponse& config) {
  if (is_secret_masked(config)) return fail(reveal_required_error(options.address));
  TRY(const ConfigFormat format, parse_format(config.header("X-Config-Format")));
  if (!can_flatten(format))
    return usage_error(tr("{} is in {} format, which has no keys", options.address, to_string(format)));
  TRY(const FlatDocuments documents, flatten_config(format, config.body));
  FlatKeyValues keys;
  merge_documents_into(keys, documents, std::vector<std::string>{"default"});
  return keys;
}

// `config` is the response to `request`, with its values encrypted. They are decrypted only if one is asked for, so a
// plain key needs no permission to reveal secrets. A value is for a program, which must never get a placeholder.
Result<> print_config_value(Session& session, const GetOptions& options, contract::ReadConfigRequest request,
                            const http::ClientResponse& config) {
  // The node's refusal names the missing role, and is audited.
  const bool is_masked = is_secret_masked(config) && !options.encrypted;
  TRY(FlatKeyValues keys, is_masked ? FlatKeyValues() : parse_config_keys(options, config));
  const auto is_withheld = [&](const FlatKeyValue& entry) {
    return is_key_at_or_below(entry.key, options.key) && entry.value.contains(kEncryptedValuePrefix);
  };
  if (is_masked || (!options.encrypted && std::ranges::any_of(keys, is_withheld))) {
    request.if_none_match = {};
    request.value_mode = contract::kValueModeDecrypted;
    TRY(const auto decrypted, session.call_raw(contract::kReadConfig, request, options.read_consistency));
    TRY(keys, parse_config_keys(options, decrypted));
  }
  return print_value(session, options, keys);
}

// Gets all configs of an application as one document.
Result<> get_merged(Session& session, const GetOptions& options) {
  TRY(const AddressFilter scope, parse_address_filter(options.address));
  if (scope.application.empty() || !scope.name_prefix.empty()) {
    return scope_usage_error(
        tr("{} is not an application. Use environment/application or environment/application/cluster", options.address),
        scope);
  }
  contract::ReadMergedConfigRequest request{.environment = scope.environment,
                                            .application = scope.application,
                                            .cluster = scope.cluster.empty() ? "default" : scope.cluster,
                                            .resolve_placeholders = options.resolve};
  if (!options.profiles.empty()) request.profiles = options.profiles;
  if (!options.configs.empty()) request.configs = options.configs;
  if (options.output_format != "properties") request.output_format = options.output_format;
  TRY(const auto merged, session.call(contract::kReadMergedConfig, request, options.read_consistency));
  FlatKeyValues keys;
  for (const auto& [key, value] : merged.keys)
    keys.push_back({key, value});
  TRYV(validate_merged_config_scope(session, options.address, merged.sources));
  if (!merged.omitted_configs.empty())
    session.add_notice(tr("left out: {} (for other profiles, not declared, samples, or stored as text)",
                          escape_for_terminal(format_list(merged.omitted_configs))));
  // A file or a single value is for a program, which must never get a placeholder.
  const bool to_file = !options.output_file.empty() && options.output_file != "-";
  const auto is_withheld = [&](const FlatKeyValue& entry) {
    return (to_file || (!options.key.empty() && is_key_at_or_below(entry.key, options.key))) &&
           !find_encrypted_value(entry.value).empty();
  };
  if (const auto withheld = std::ranges::find_if(keys, is_withheld); withheld != keys.end())
    return fail(reveal_required_error(escape_for_terminal(withheld->key)));
  if (!merged.masked_configs.empty()) {
    const bool has_key = std::ranges::any_of(
        keys, [&](const FlatKeyValue& entry) { return is_key_at_or_below(entry.key, options.key); });
    if (to_file || (!options.key.empty() && !has_key))
      return fail(reveal_required_error(merged.masked_configs.front()));
    session.add_notice(tr("not shown: {} (secret; programs also get its keys, which can override these)",
                          escape_for_terminal(format_list(merged.masked_configs))));
  }
  if (!options.key.empty()) return print_value(session, options, keys);
  const std::string text = merged.document ? *merged.document : format_properties(keys);
  if (!options.output_file.empty() && options.output_file != "-")
    return write_file_or_stdout(options.output_file, text, merged.secret);
  return session.print(merged.json, [&] { return escape_control_chars_if_tty(text); });
}

Result<> run_get(Session& session, const GetOptions& options) {
  if (options.merged) return get_merged(session, options);
  TRY(const ConfigAddress address, parse_config_address(options.address));
  const bool to_file = !options.output_file.empty() && options.output_file != "-";
  // A file is for a program, also if a person fetches it.
  const char* const default_mode = to_file ? contract::kValueModeDecrypted : "";
  const contract::ReadConfigRequest request{
      .address = address,
      .release_number = options.release_number,
      .change_number = options.change_number,
      .if_none_match = format_etag(options.if_none_match),
      .value_mode = options.encrypted || !options.key.empty() ? contract::kValueModeEncrypted : default_mode};
  const auto read = session.call_raw(contract::kReadConfig, request, options.read_consistency);
  // The user now knows that the config is deleted.
  if (!read && read.error().code == Code::not_found && !options.release_number && !options.change_number)
    SeenReleases::for_session(session).forget(address.to_string());
  TRYV(read);
  const http::ClientResponse& response = *read;
  const bool human_readable = session.output_format == OutputFormat::table;
  if (response.status == 304) {
    if (!human_readable) return session.print({{"address", options.address}, {"changed", false}});
    fmt::print(stderr, "{}", tr("{} has not changed since revision {}\n", options.address, *options.if_none_match));
    return {};
  }
  if (!options.key.empty()) return print_config_value(session, options, request, response);
  const bool secret = !response.header("X-Config-Secret").empty(), masked = is_secret_masked(response);
  // Only JSON and YAML can say that the content is a placeholder.
  if (masked && (to_file || human_readable)) return fail(reveal_required_error(options.address));
  if (masked) fmt::print(stderr, "{}\n", reveal_required_error(options.address).message);
  if (to_file) TRYV(write_file_or_stdout(options.output_file, response.body, secret));
  const auto number = [&](std::string_view name) -> std::uint64_t {
    return std::strtoull(std::string(response.header(name)).c_str(), nullptr, 10);
  };
  if (!masked && response.header("X-Config-Change").empty()) {
    SeenReleases::for_session(session).remember(address.to_string(),
                                                {number("X-Config-Release"), number("X-Config-Revision")});
  }
  if (to_file && human_readable) {
    fmt::print(stderr, "{}",
               tr("wrote {}: release {}, revision {}\n", options.output_file, response.header("X-Config-Release"),
                  response.header("X-Config-Revision")));
    return {};
  }
  boost::json::object output = {{"address", options.address},
                                {"release", number("X-Config-Release")},
                                {"revision", number("X-Config-Revision")},
                                {"format", response.header("X-Config-Format")},
                                {"secret", secret},
                                {"masked", masked},
                                {"md5", response.header("X-Config-Md5")}};
  if (!response.header("X-Config-Change").empty()) output["change"] = number("X-Config-Change");
  if (to_file) {
    output["to"] = options.output_file;
  } else {
    output["content"] = response.body;
  }
  return session.print(output, [&] { return escape_control_chars_if_tty(response.body); });
}

}  // namespace

void add_get_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<GetOptions>();
  CLI::App* command = add_command(root, "get", "Print a config exactly as published; -o json adds its metadata");
  command->add_option("config", options->address, "environment/application[/cluster]/name; omit the name with --merged")
      ->required()
      ->type_name("CONFIG");
  CLI::Option* name =
      command
          ->add_option("key", options->key, "Print only the value of this key, such as pool.size, or the keys under it")
          ->type_name("KEY");
  CLI::Option* release_number =
      command->add_option("--release", options->release_number, "Print this release instead of the current one")
          ->check(positive_integer())
          ->type_name("N");
  command
      ->add_option("--change", options->change_number,
                   "Print the content in this change; 0: the published content, even for an instance")
      ->check(non_negative_integer())
      ->excludes(release_number)
      ->type_name("N");
  command
      ->add_option("--if-none-match", options->if_none_match, "Print nothing if the config is still at this revision")
      ->check(non_negative_integer())
      ->type_name("REVISION");
  command
      ->add_option("--output-file", options->output_file,
                   "Write to this file instead: an existing file is replaced atomically; a file "
                   "that gets a secret is not readable by others; - for standard output")
      ->excludes(name)
      ->type_name("FILE");
  CLI::Option* encrypted = command->add_flag(
      "--encrypted", options->encrypted, "Leave encrypted values as published, so that you can copy them elsewhere");
  CLI::Option* merged = command
                            ->add_flag("--merged", options->merged,
                                       "Merge an application's configs into keys and values, as Spring Boot does")
                            ->excludes(encrypted);
  command->add_option("--profiles", options->profiles, "With --merged: profiles, such as dev,eu; the last one wins")
      ->needs(merged)
      ->type_name("NAMES");
  command
      ->add_option("--configs", options->configs,
                   "With --merged: names of configs; the last one wins. Default: those that a library gets")
      ->needs(merged)
      ->type_name("NAMES");
  command->add_flag("--resolve", options->resolve, "With --merged: resolve placeholders such as ${server.port}")
      ->needs(merged);
  command->add_option("--as", options->output_format, "With --merged: properties, yaml or json")
      ->needs(merged)
      ->excludes(name)
      ->check(one_of({"properties", "yaml", "json"}))
      ->capture_default_str()
      ->type_name("FORMAT");
  add_consistency_options(*command, options->read_consistency);
  command->footer(format_examples({
      "config-center get dev/shop/application.yaml",
      "config-center get dev/shop/application.yaml server.port",
      "config-center get dev/shop/application.yaml --release 1",
      "config-center get dev/shop/application.yaml --change 12",
      "config-center get dev/shop/application.yaml --output-file application.yaml",
      "config-center get dev/shop/application.yaml -o json",
      "config-center get dev/shop/application.yaml --consistency strong",
      "config-center get dev/shop --merged --profiles dev --as yaml",
  }));
  set_handler(*command, session, [&session, options] { return run_get(session, *options); });
}

}  // namespace cc::cli
