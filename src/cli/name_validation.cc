#include "cli/name_validation.h"

#include <algorithm>
#include <optional>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/errors.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/configs/address_glob.h"
#include "cli/errors.h"
#include "cli/help_formatter.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/suggestion.h"
#include "contract/identity/access_keys.h"
#include "contract/identity/login.h"
#include "contract/identity/teams.h"
#include "contract/identity/users.h"
#include "contract/schemas/schemas.h"
#include "contract/scopes/applications.h"
#include "contract/scopes/environments.h"
#include "contract/subscriptions/subscriptions.h"
#include "model/errors.h"

namespace cc::cli {
namespace {

// nullopt: the list cannot be read.
using KnownNames = std::optional<std::vector<std::string>>;

template <class Items, class GetName>
KnownNames extract_names(const Result<Items>& items, GetName get_name) {
  if (!items) return std::nullopt;
  return collect_names(*items, get_name);
}

constexpr auto kGetItemName = [](const auto& item) { return item.name; };

KnownNames fetch_application_names(Session& session) {
  return extract_names(session.list_all(contract::kListApplications), kGetItemName);
}

KnownNames fetch_user_names(Session& session) {
  // A denied request would be recorded in the audit log, and count toward an alert.
  const auto caller = session.call(contract::kWhoAmI);
  const auto manages_users = [](const Grant& grant) { return role_allows(grant.role, Permission::manage_users); };
  if (!caller || std::ranges::none_of(caller->grants, manages_users)) return std::nullopt;
  return extract_names(session.list_all(contract::kListUsers), kGetItemName);
}

KnownNames fetch_config_names(Session& session, const AddressFilter& filter) {
  return extract_names(session.list_all(contract::kListConfigs, {.filter = filter}),
                       [](const contract::ConfigInfo& item) { return cc::split_config_address(item.address).name; });
}

bool is_unknown_name(const KnownNames& known, const std::string& name) {
  return known && std::ranges::find(*known, name) == known->end();
}

struct UnknownName {
  std::string name;        // "shpo"
  std::string message;     // says what it should have named
  std::string suggestion;  // the whole word with the right name, "prod/shop"; "" if no name is near
};

std::optional<UnknownName> find_unknown_application(Session& session, const std::string& name) {
  const KnownNames known = fetch_application_names(session);
  if (!is_unknown_name(known, name)) return std::nullopt;
  return UnknownName{name, tr("there is no application \"{}\" that you can read", name), suggest_name(name, *known)};
}

enum class ValidationDepth {
  application,  // ignores clusters and configs
  prefix,       // the name of a config may be incomplete
  config,
};

std::optional<UnknownName> find_unknown_cluster(Session& session, const AddressFilter& filter) {
  if (filter.cluster == "default") return std::nullopt;
  KnownNames known = extract_names(
      session.list_all(contract::kListConfigClusters, {filter.environment, filter.application}), kGetItemName);
  if (!is_unknown_name(known, filter.cluster)) return std::nullopt;
  known->emplace_back("default");
  UnknownName unknown{filter.cluster,
                      tr("{}/{} has no cluster \"{}\"", filter.environment, filter.application, filter.cluster),
                      suggest_name(filter.cluster, *known)};
  // A short address cannot name a config whose name has a slash or no dot.
  const KnownNames configs =
      fetch_config_names(session, {filter.environment, filter.application, "default", filter.cluster});
  if (configs && !configs->empty()) unknown.suggestion = "default/" + filter.cluster;
  return unknown;
}

std::optional<UnknownName> find_unknown_config(Session& session, const AddressFilter& filter, ValidationDepth depth) {
  const std::string& name = filter.name_prefix;
  const KnownNames known = fetch_config_names(session, {filter.environment, filter.application, filter.cluster});
  if (!is_unknown_name(known, name)) return std::nullopt;
  if (depth == ValidationDepth::prefix &&
      std::ranges::any_of(*known, [&](const auto& item) { return item.starts_with(name); }))
    return std::nullopt;
  return UnknownName{name,
                     tr("{}/{}/{} has no config \"{}\"", filter.environment, filter.application, filter.cluster, name),
                     suggest_name(name, *known)};
}

bool is_config_name_a_cluster(Session& session, const AddressFilter& filter) {
  const KnownNames clusters = extract_names(
      session.list_all(contract::kListConfigClusters, {filter.environment, filter.application}), kGetItemName);
  return clusters && !is_unknown_name(clusters, filter.name_prefix);
}

// Checks the parts of an address from the left, up to the first pattern.
std::optional<UnknownName> find_unknown_segment(Session& session, const std::string& scope, ValidationDepth depth) {
  const auto filter = parse_address_filter(scope);
  if (!filter) return std::nullopt;
  std::size_t begin = 0;  // of the part that is checked
  const auto with_full_path = [&](UnknownName unknown) {
    if (!unknown.suggestion.empty())
      unknown.suggestion = std::string(scope).replace(begin, unknown.name.size(), unknown.suggestion);
    return unknown;
  };
  const auto is_name = [](const std::string& part) { return !part.empty() && !is_glob(part); };

  if (!is_name(filter->environment)) return std::nullopt;
  const KnownNames environments = extract_names(session.list_all(contract::kListEnvironments), kGetItemName);
  if (is_unknown_name(environments, filter->environment)) {
    return with_full_path({filter->environment,
                           tr("there is no environment \"{}\" that you can read", filter->environment),
                           suggest_name(filter->environment, *environments)});
  }
  begin += filter->environment.size() + 1;
  if (!environments || !is_name(filter->application)) return std::nullopt;
  if (const auto unknown = find_unknown_application(session, filter->application)) return with_full_path(*unknown);
  begin += filter->application.size() + 1;
  if (depth == ValidationDepth::application || !is_name(filter->cluster)) return std::nullopt;
  if (const auto unknown = find_unknown_cluster(session, *filter)) return with_full_path(*unknown);
  begin += filter->cluster.size() + 1;
  if (!is_name(filter->name_prefix)) return std::nullopt;
  auto unknown = find_unknown_config(session, *filter, depth).transform(with_full_path);
  if (const auto cluster = as_dotted_cluster(*filter); unknown && cluster && is_config_name_a_cluster(session, *filter))
    unknown->suggestion = *cluster;
  return unknown;
}

enum class NameKind { other, scope, prefix, application, user, team, access_key, subscription, schema };

NameKind classify_option(const CLI::App& command, const CLI::Option& option) {
  const std::string type = option_value_name(option), group = command.get_parent()->get_name();
  if (type == "PREFIX" || type == "CONFIG|PREFIX") return NameKind::prefix;
  if (type == "CONFIG" || type.starts_with("SCOPE") || type == "ENV" || type.starts_with("CONFIG... "))
    return NameKind::scope;
  if (type == "APP") return NameKind::application;
  if (type == "USER") return NameKind::user;
  if (type == "TEAM") return NameKind::team;
  if (type == "ID" && group == "key") return NameKind::access_key;
  if (type == "PATTERN" && group == "schema") return NameKind::schema;
  if (type == "NAME" && group == "notify") return NameKind::subscription;
  return NameKind::other;
}

struct NameArg {
  NameKind kind;
  std::string text;
};

std::vector<NameArg> collect_name_args(const CLI::App& command) {
  std::vector<NameArg> names;
  for (const CLI::Option* option : command.get_options()) {
    for (const std::string& text : option->results())
      if (!text.contains('=')) names.push_back({classify_option(command, *option), text});
  }
  return names;
}

// The name that was probably meant by `arg`, if `error` is about it; else "".
std::string suggest_for_arg(Session& session, const NameArg& arg, const Error& error) {
  const auto suggest_from = [&](const KnownNames& known) { return known ? suggest_name(arg.text, *known) : ""; };
  const bool is_denied = error.code == Code::permission_denied;
  if (arg.kind == NameKind::scope || arg.kind == NameKind::prefix) {
    const std::vector<std::string_view> parts = split(arg.text, '/');
    if (std::ranges::none_of(parts, [&](std::string_view part) { return error.message.contains(part); })) return "";
    const auto unknown =
        find_unknown_segment(session, arg.text, is_denied ? ValidationDepth::application : ValidationDepth::config);
    return unknown && error.message.contains(unknown->name) ? unknown->suggestion : "";
  }
  if (is_denied || !error.message.contains(arg.text)) return "";
  switch (arg.kind) {
    case NameKind::application:
      return suggest_from(fetch_application_names(session));
    case NameKind::user:
      return suggest_from(fetch_user_names(session));
    case NameKind::team:
      return suggest_from(extract_names(session.list_all(contract::kListTeams), kGetItemName));
    case NameKind::access_key:
      return suggest_from(
          extract_names(session.list_all(contract::kListAccessKeys), [](const auto& item) { return item.key.id; }));
    case NameKind::subscription:
      return suggest_from(extract_names(session.list_all(contract::kListSubscriptions), kGetItemName));
    case NameKind::schema:
      return suggest_from(extract_names(session.list_all(contract::kListSchemas), &contract::SchemaInfo::pattern));
    default:
      return "";
  }
}

// If the error names an argument and lists the valid values, returns the closest of them. Otherwise returns "".
std::string suggest_from_error_values(const std::vector<NameArg>& args, const Error& error) {
  std::vector<std::string> valid;
  for (const std::string_view field : {"names", "kinds", "codes", "replicas"}) {
    const boost::json::value* const list = error.values.if_contains(field);
    if (list == nullptr || !list->is_array()) continue;
    for (const boost::json::value& item : list->get_array())
      if (item.is_string()) valid.emplace_back(item.get_string());
  }
  for (const NameArg& arg : args) {
    for (const std::string_view word : split(arg.text, ',')) {
      const auto is_word = [&](const auto& field) {
        return field.value().is_string() && std::string_view(field.value().get_string()) == word;
      };
      if (std::ranges::any_of(error.values, is_word)) return suggest_name(word, valid);
    }
  }
  return "";
}

Result<> fail_if_unknown(const std::optional<UnknownName>& unknown) {
  if (!unknown) return {};
  return fail(Code::not_found, unknown->message + format_suggestion(unknown->suggestion));
}

}  // namespace

Result<> validate_scope(Session& session, const std::string& scope) {
  return fail_if_unknown(find_unknown_segment(session, scope, ValidationDepth::prefix));
}

Result<> validate_scope_args(Session& session, const CLI::App& command) {
  for (const auto& [kind, text] : collect_name_args(command)) {
    if (kind == NameKind::prefix) TRYV(validate_scope(session, text));
    if (kind == NameKind::scope) TRYV(fail_if_unknown(find_unknown_segment(session, text, ValidationDepth::config)));
    if (kind == NameKind::application) TRYV(fail_if_unknown(find_unknown_application(session, text)));
  }
  return {};
}

Error add_name_suggestion(Session& session, const CLI::App& command, Error error) {
  const std::vector<NameArg> args = collect_name_args(command);
  std::string suggestion = suggest_from_error_values(args, error);
  const bool is_name_error = error.code == Code::not_found || error.code == Code::permission_denied;
  const bool was_deleted = error.is<errors::ConfigWasDeleted>() || error.is<errors::ConfigAlreadyDeleted>();
  if (is_name_error && !was_deleted && session.has_sent_request()) {
    // A command can have thousands of keys, and each costs requests.
    constexpr std::size_t kMaxChecked = 8;
    std::size_t checked = 0;
    for (const NameArg& arg : args) {
      if (suggestion.empty() && arg.kind != NameKind::other && checked++ < kMaxChecked)
        suggestion = suggest_for_arg(session, arg, error);
    }
  }
  const bool has_suggestion = error.message.contains(format_suggestion(suggestion)) ||
                              error.is<errors::TeamNotVisible>();  // which compares with more teams
  return suggestion.empty() || has_suggestion ? error
                                              : std::move(error).with_advice(errors::DidYouMean{.name = suggestion});
}

Result<> validate_actor_name(Session& session, const std::string& name, std::vector<std::string> known_names) {
  const KnownNames users = fetch_user_names(session);
  if (users) known_names.insert(known_names.begin(), users->begin(), users->end());
  if (users && name.starts_with("key:")) {
    const KnownNames keys = extract_names(session.list_all(contract::kListAccessKeys), [](const auto& item) {
      return format_access_key_actor(item.key.id, item.key.name);
    });
    if (keys) known_names.insert(known_names.end(), keys->begin(), keys->end());
  }
  if (!is_unknown_name(known_names, name)) return {};
  return fail(Code::not_found, tr("there is no user or access key \"{}\" in the records that you can read", name) +
                                   format_suggestion(suggest_name(name, known_names)));
}

Result<> validate_merged_config_scope(Session& session, const std::string& scope,
                                      const std::vector<std::string>& source_addresses) {
  const std::string prefix = scope.ends_with('/') ? scope : scope + '/';
  if (std::ranges::any_of(source_addresses, [&](const std::string& source) { return source.starts_with(prefix); }))
    return {};
  Result<> known = validate_scope(session, scope);
  if (known || source_addresses.empty()) return known;
  session.add_notice(tr("warning: {}", localize_error(known.error())));
  return {};
}

void warn_if_unknown_application(Session& session, const std::string& name) {
  if (name.empty() || is_glob(name)) return;
  if (const auto unknown = find_unknown_application(session, name))
    session.add_notice(tr("warning: {}", unknown->message + format_suggestion(unknown->suggestion)));
}

}  // namespace cc::cli
