#include <algorithm>
#include <optional>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "cli/address.h"
#include "cli/administration/application_names.h"
#include "cli/commands.h"
#include "cli/configs/config_name_patterns.h"
#include "cli/configs/confirm_new_application.h"
#include "cli/configs/conflict_checks.h"
#include "cli/configs/content_option.h"
#include "cli/configs/release_output.h"
#include "cli/releases/change_request_option.h"
#include "cli/releases/rollout_wait.h"
#include "cli/session.h"
#include "cli/suggestion.h"
#include "cli/translated.h"
#include "contract/configs/configs.h"
#include "documents/diff/diff.h"
#include "documents/keys/copy_keys.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/set_value.h"
#include "model/release_source.h"

namespace cc::cli {
namespace {

struct SetOptions {
  std::vector<std::string> arguments, unset;
  std::string message;
  ChangeRequestOption change_request;
  bool add = false, empty = false, force = false;
};

struct Assignment {
  std::string key;
  std::optional<std::string> value;  // nullopt removes the key
};

// A config before and after the change.
struct Edited {
  ConfigKey key;
  Published before;  // with the revision 0 if the config is new
  std::string after;
};

// What to do about a key that the content does not have.
std::string advice_for_missing(Format format, std::string_view content, const Assignment& assignment) {
  std::vector<std::string> names;
  for (const FlatDocument& document : flatten(format, content).value_or(FlatDocuments()))
    for (const FlatKey& each : document.keys)
      names.push_back(each.key);
  const std::string to_add =
      has_only_texts(format) ? translated(" (use --add to add it)") : translated("; use config-center edit to add it");
  return (assignment.value ? to_add : "") + did_you_mean(near_miss(assignment.key, names));
}

// `advises`: whether an error for a missing key says what to do.
Result<std::string> with_values(Format format, std::string content, const std::vector<Assignment>& values, bool add,
                                bool advises) {
  for (const Assignment& each : values) {
    auto changed =
        each.value ? set_value(format, content, each.key, *each.value, add) : remove_key(format, content, each.key);
    if (!changed && advises && changed.error().code == Code::not_found)
      return fail(std::move(changed).error().with_advice(advice_for_missing(format, content, each)));
    TRY(content, std::move(changed));
  }
  return content;
}

// The config of the same name in the shared application. Nothing if it cannot be read, or is secret.
std::optional<Published> inherited_config(Session& session, const ConfigKey& key) {
  const ApplicationNames names(session);
  if (names.shared().empty() || names.is_shared(key.application)) return std::nullopt;
  ConfigKey shared{key.environment, names.shared(), key.cluster, key.name};
  auto found = published(session, shared);
  if (found && !*found && std::exchange(shared.cluster, "default") != "default") found = published(session, shared);
  if (!found || !*found || (*found)->secret || !has_flat_keys((*found)->format)) return std::nullopt;
  return *std::move(found);
}

// The number of the last document that has the key, or a list with this name.
std::optional<std::size_t> document_with_key(Format format, std::string_view content, const std::string& key) {
  const FlatDocuments documents = flatten(format, content).value_or(FlatDocuments());
  for (std::size_t number = documents.size(); number-- > 0;) {
    const auto is_it = [&](const FlatKey& each) { return each.key == key || each.key.starts_with(key + "["); };
    if (std::ranges::any_of(documents[number].keys, is_it)) return number;
  }
  return std::nullopt;
}

// Copies the keys of `values` that only `inherited` has, so that they keep their notation. A list is copied as a whole.
Result<std::string> with_inherited_keys(std::string content, const Published& inherited,
                                        const std::vector<Assignment>& values) {
  const Format format = inherited.format;
  for (const Assignment& each : values) {
    const std::string name = each.key.substr(0, each.key.find('['));
    const auto from = document_with_key(format, inherited.content, name);
    if (!each.value || !from || document_with_key(format, content, name)) continue;
    const CopiedKey copied{.document = 0, .key = name, .from_document = *from, .from = name};
    if (content.empty() && format == Format::json) content = "{}";
    TRY(content, copy_keys(format, content, inherited.content, {&copied, 1}));
  }
  return content;
}

// Adds the config to `edited` if it changes. A config that was found by a pattern need not contain the values.
Result<> edit_one(Session& session, const SetOptions& options, const std::string& name,
                  const std::vector<Assignment>& values, bool named, ProposedContents& proposed,
                  std::vector<Edited>& edited) {
  TRY(const ConfigKey key, parse_key(name));
  TRY(auto before, published(session, key));
  if (!before && !named) return {};
  const std::optional<Published> inherited = options.add && named ? inherited_config(session, key) : std::nullopt;
  // In another cluster, a new config would replace all keys of the application's config in `default`.
  const bool may_create = inherited && key.cluster == "default" && inherited->format == format_of_name(key.name);
  if (!before && !may_create) return fail(Code::not_found, translated("{} not found", name));
  TRY(const ContentToEdit to_edit, proposed.to_edit(key, before));
  if (!before) {
    TRYV(confirm_new_application(session, key));
    before = Published{.content = {}, .format = inherited->format};
  }
  const auto& [content, masked] = to_edit;
  if (masked && named) return fail(reveal_required(name));
  std::string with_keys = content;
  if (inherited && inherited->format == before->format) {
    TRY(with_keys, with_inherited_keys(content, *inherited, values));
  }
  auto after =
      masked ? fail(reveal_required(key.name)) : with_values(before->format, with_keys, values, options.add, named);
  if (!after && !named && (masked || after.error().code == Code::not_found)) {
    fmt::print(stderr, "{}", translated("left out: {}: {}\n", name, translated_error(after.error())));
    return {};
  }
  if (!after) return fail(std::move(after).error().with_context(name));
  if (*after == content && *after == before->content) {
    if (options.change_request.is_given()) return {};
    // A rollout would replace the wanted values. The server refuses the change then, or abandons the rollout.
    TRY(const std::string rollout, running_rollout(session, key));
    if (rollout.empty()) return {};
  }
  edited.push_back({key, *std::move(before), *std::move(after)});
  return {};
}

contract::ConfigWrites writes_of_edits(const SetOptions& options, const std::vector<Edited>& edited) {
  contract::ConfigWrites writes{.configs = {}, .comment = options.message};
  for (const Edited& each : edited) {
    writes.configs.push_back({.key = each.key, .content = each.after, .if_match = each.before.revision});
    if (options.empty) writes.configs.back().may_be_empty = true;
  }
  return writes;
}

Result<> propose_edits(Session& session, const SetOptions& options, const std::vector<Edited>& edited) {
  std::vector<contract::WantedConfig> configs;
  std::vector<ConfigKey> unchanged;
  for (const Edited& each : edited) {
    if (each.after == each.before.content) {
      unchanged.push_back(each.key);
    } else {
      configs.push_back(
          {.key = each.key, .content = each.after, .expected = each.before.revision, .may_be_empty = options.empty});
    }
  }
  return propose(session, options.change_request, options.message, std::move(configs), unchanged);
}

Result<> print_changes(Session& session, const std::vector<Edited>& edited) {
  std::string diff;
  for (const Edited& each : edited) {
    const auto before = each.before.revision != 0 ? std::optional(each.before) : std::nullopt;
    diff += planned_diff(each.key.to_string(), before, each.after, each.before.secret);
  }
  return session.print({{"dry_run", true}, {"configs", edited.size()}, {"diff", diff}}, [&] {
    return translated_plural(edited.size(), "would change {} config; nothing was changed\n",
                             "would change {} configs; nothing was changed\n", edited.size()) +
           printed_diff(diff);
  });
}

Result<> set_values(Session& session, const SetOptions& options) {
  std::vector<std::string> keys;
  std::vector<Assignment> values;
  for (const std::string& each : options.arguments) {
    const std::size_t equals = each.find('=');
    if (equals == std::string::npos) {
      keys.push_back(each);
    } else {
      values.push_back({each.substr(0, equals), each.substr(equals + 1)});
    }
  }
  for (const std::string& each : options.unset)
    values.push_back({each, std::nullopt});
  if (keys.empty() || values.empty()) return wrong_usage(translated("specify configs and values: CONFIG… KEY=VALUE…"));

  std::vector<Edited> edited;
  ProposedContents proposed(session, options.change_request);
  bool any_pattern = false;
  for (const std::string& key : keys) {
    if (!is_pattern(key)) {
      TRYV(edit_one(session, options, key, values, true, proposed, edited));
      continue;
    }
    any_pattern = true;
    TRY(const std::vector<contract::Config> found, matching_configs(session, key));
    for (const contract::Config& each : found)
      TRYV(edit_one(session, options, each.key, values, false, proposed, edited));
  }
  const auto key_text = [](const Edited& each) { return each.key.to_string(); };
  std::ranges::sort(edited, {}, key_text);
  const auto repeated = std::ranges::unique(edited, {}, key_text);
  edited.erase(repeated.begin(), repeated.end());

  if (edited.empty()) {
    return session.print({{"revision", nullptr}, {"published", boost::json::array()}},
                         [] { return translated("nothing was changed\n"); });
  }
  if (options.change_request.is_given()) return propose_edits(session, options, edited);
  // Otherwise it does not act as a pipeline: its contents are not files, which would have all earlier changes.
  if (options.force) session.pipeline = to_header({.source = {}, .force = true});
  const contract::ConfigWrites writes = writes_of_edits(options, edited);
  if (session.dry_run) {
    TRYV(session.check_change(client::request_of(contract::kWriteConfigs, writes)));
    return print_changes(session, edited);
  }
  if (any_pattern) {
    for (const Edited& each : edited)
      fmt::print(stderr, "{}", translated("to be changed: {}\n", each.key.to_string()));
    TRYV(session.confirm(translated_plural(edited.size(), "change {} config", "change {} configs", edited.size())));
  }
  TRY(const auto outcome, session.call(contract::kWriteConfigs, writes));
  return print_commit(session, outcome);
}

}  // namespace

void add_set(CLI::App& root, Session& session) {
  auto options = std::make_shared<SetOptions>();
  CLI::App* command =
      add_command(root, "set", "Change individual values in one or more configs, and publish them in one revision");
  command
      ->add_option("arguments", options->arguments,
                   "Configs or patterns, and values as KEY=VALUE; other values stay unchanged")
      ->required()
      ->type_name("CONFIG... KEY=VALUE");
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  command->add_flag("--add", options->add,
                    "Add keys that do not exist yet, including overrides of the shared config with the same name");
  command->add_option("--unset", options->unset, "Remove this key; may be repeated")
      ->allow_extra_args(false)
      ->type_name("KEY");
  add_empty(*command, options->empty);
  command->add_flag("--force", options->force, "Let a pipeline overwrite manual changes");
  add_no_wait(*command, session);
  add_emergency(*command, session);
  add_change_request(*command, options->change_request);
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center set dev/shop/default/application.yaml server.pool=20 -m \"raise pool size\"",
      "config-center set dev/shop/default/application.yaml --unset server.pool",
      "config-center set 'prod/*/default/application.yaml' logging.level=debug --dry-run",
      "config-center set dev/shop/default/shop.properties hosts[0]=a hosts[1]=b --add",
      "config-center set 'prod/*/default/redis.yaml' timeout=500 --change-request \"Longer timeout\" --reviewer li",
  }));
  on_run(*command, session, [&session, options] { return set_values(session, *options); });
}

}  // namespace cc::cli
