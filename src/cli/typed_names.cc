#include "cli/typed_names.h"

#include <algorithm>
#include <optional>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/configs/config_name_patterns.h"
#include "cli/help_format.h"
#include "cli/session.h"
#include "cli/suggestion.h"
#include "cli/translated.h"
#include "contract/gray/gray.h"
#include "contract/identity/keys.h"
#include "contract/identity/login.h"
#include "contract/identity/teams.h"
#include "contract/identity/users.h"
#include "contract/places/applications.h"
#include "contract/places/environments.h"
#include "contract/schemas/schemas.h"
#include "contract/subscriptions/subscriptions.h"
#include "model/errors.h"

namespace cc::cli {
namespace {

// nullopt: the list cannot be read.
using KnownNames = std::optional<std::vector<std::string>>;

template <class Items, class NameOf>
KnownNames listed_names(const Result<Items>& items, NameOf name_of) {
  if (!items) return std::nullopt;
  std::vector<std::string> names;
  names.reserve(items->size());
  for (const auto& each : *items)
    names.emplace_back(std::invoke(name_of, each));
  return names;
}

constexpr auto kNameOfItem = [](const auto& item) { return item.name; };

KnownNames known_applications(Session& session) {
  return listed_names(session.list(contract::kListApplications), kNameOfItem);
}

KnownNames known_users(Session& session) {
  // A refused request would be a record in the audit log, and count for an alert.
  const auto caller = session.call(contract::kWhoAmI);
  const auto manages_users = [](const Grant& grant) { return allows(grant.role, Permission::manage_users); };
  if (!caller || std::ranges::none_of(caller->grants, manages_users)) return std::nullopt;
  return listed_names(session.list(contract::kListUsers), kNameOfItem);
}

KnownNames known_configs(Session& session, const Where& where) {
  return listed_names(session.list(contract::kListConfigs, {.where = where}),
                      [](const contract::Config& each) { return cc::parts_of(each.key).name; });
}

KnownNames known_gray_releases(Session& session) {
  auto all = session.call(contract::kListGrayReleases);
  if (!all) return std::nullopt;
  return listed_names(Result<std::vector<contract::ShownGrayRelease>>(std::move(all->items)), kNameOfItem);
}

bool is_missing_in(const KnownNames& known, const std::string& name) {
  return known && std::ranges::find(*known, name) == known->end();
}

struct UnknownName {
  std::string name;      // "shpo"
  std::string sentence;  // says what it should have named
  std::string meant;     // the whole word with the right name, "prod/shop"; "" if no name is near
};

std::optional<UnknownName> unknown_application(Session& session, const std::string& name) {
  const KnownNames known = known_applications(session);
  if (!is_missing_in(known, name)) return std::nullopt;
  return UnknownName{name, translated("there is no application \"{}\" that you can read", name),
                     near_miss(name, *known)};
}

enum class Depth {
  application,  // ignores clusters and configs
  prefix,       // the name of a config may be incomplete
  config,
};

std::optional<UnknownName> unknown_cluster(Session& session, const Where& where) {
  if (where.cluster == "default") return std::nullopt;
  KnownNames known =
      listed_names(session.list(contract::kListClusters, {where.environment, where.application}), kNameOfItem);
  if (!is_missing_in(known, where.cluster)) return std::nullopt;
  known->emplace_back("default");
  UnknownName unknown{where.cluster,
                      translated("{}/{} has no cluster \"{}\"", where.environment, where.application, where.cluster),
                      near_miss(where.cluster, *known)};
  // The cluster may have been left out.
  const KnownNames configs = known_configs(session, {where.environment, where.application, "default", where.cluster});
  if (configs && !configs->empty()) unknown.meant = "default/" + where.cluster;
  return unknown;
}

std::optional<UnknownName> unknown_config(Session& session, const Where& where, Depth depth) {
  const std::string& name = where.name_prefix;
  const KnownNames known = known_configs(session, {where.environment, where.application, where.cluster});
  if (!is_missing_in(known, name)) return std::nullopt;
  if (depth == Depth::prefix && std::ranges::any_of(*known, [&](const auto& each) { return each.starts_with(name); }))
    return std::nullopt;
  return UnknownName{
      name, translated("{}/{}/{} has no config \"{}\"", where.environment, where.application, where.cluster, name),
      near_miss(name, *known)};
}

// Checks the parts of a key from the left, up to the first pattern.
std::optional<UnknownName> unknown_place(Session& session, const std::string& place, Depth depth) {
  const auto where = parse_where(place);
  if (!where) return std::nullopt;
  std::size_t begin = 0;  // of the part that is checked
  const auto in_place = [&](UnknownName unknown) {
    if (!unknown.meant.empty()) unknown.meant = std::string(place).replace(begin, unknown.name.size(), unknown.meant);
    return unknown;
  };
  const auto is_name = [](const std::string& part) { return !part.empty() && !is_pattern(part); };

  if (!is_name(where->environment)) return std::nullopt;
  const KnownNames environments = listed_names(session.list(contract::kListEnvironments), kNameOfItem);
  if (is_missing_in(environments, where->environment)) {
    return in_place({where->environment,
                     translated("there is no environment \"{}\" that you can read", where->environment),
                     near_miss(where->environment, *environments)});
  }
  begin += where->environment.size() + 1;
  if (!environments || !is_name(where->application)) return std::nullopt;
  if (const auto unknown = unknown_application(session, where->application)) return in_place(*unknown);
  begin += where->application.size() + 1;
  if (depth == Depth::application || !is_name(where->cluster)) return std::nullopt;
  if (const auto unknown = unknown_cluster(session, *where)) return in_place(*unknown);
  begin += where->cluster.size() + 1;
  if (!is_name(where->name_prefix)) return std::nullopt;
  return unknown_config(session, *where, depth).transform(in_place);
}

enum class NameKind { other, place, prefix, application, user, team, access_key, subscription, schema, gray_release };

NameKind name_kind_of(const CLI::App& command, const CLI::Option& option) {
  const std::string type = value_name(option), group = command.get_parent()->get_name();
  if (type == "WHERE" || type == "CONFIG|PREFIX") return NameKind::prefix;
  if (type == "CONFIG" || type.starts_with("PLACE") || type == "ENV" || type.starts_with("CONFIG... "))
    return NameKind::place;
  if (type == "APP") return NameKind::application;
  if (type == "USER") return NameKind::user;
  if (type == "TEAM") return NameKind::team;
  if (type == "ID" && group == "key") return NameKind::access_key;
  if (type == "PATTERN" && group == "schema") return NameKind::schema;
  if (type == "NAME" && group == "notify") return NameKind::subscription;
  if (type == "NAME" && (group == "gray" || option.check_lname("gray"))) return NameKind::gray_release;
  return NameKind::other;
}

struct TypedName {
  NameKind kind;
  std::string text;
};

std::vector<TypedName> typed_names(const CLI::App& command) {
  std::vector<TypedName> names;
  for (const CLI::Option* option : command.get_options()) {
    for (const std::string& text : option->results())
      if (!text.contains('=')) names.push_back({name_kind_of(command, *option), text});
  }
  return names;
}

// The name that was probably meant by `typed`, if `error` is about it; else "".
std::string meant_name(Session& session, const TypedName& typed, const Error& error) {
  const auto among = [&](const KnownNames& known) { return known ? near_miss(typed.text, *known) : ""; };
  const bool is_refused = error.code == Code::permission_denied;
  if (typed.kind == NameKind::place || typed.kind == NameKind::prefix) {
    const std::vector<std::string_view> parts = split(typed.text, '/');
    if (std::ranges::none_of(parts, [&](std::string_view part) { return error.message.contains(part); })) return "";
    const auto unknown = unknown_place(session, typed.text, is_refused ? Depth::application : Depth::config);
    return unknown && error.message.contains(unknown->name) ? unknown->meant : "";
  }
  if (is_refused || !error.message.contains(typed.text)) return "";
  switch (typed.kind) {
    case NameKind::application:
      return among(known_applications(session));
    case NameKind::user:
      return among(known_users(session));
    case NameKind::team:
      return among(listed_names(session.list(contract::kListTeams), kNameOfItem));
    case NameKind::access_key:
      return among(listed_names(session.list(contract::kListKeys), [](const auto& each) { return each.key.id; }));
    case NameKind::subscription:
      return among(listed_names(session.list(contract::kListSubscriptions), kNameOfItem));
    case NameKind::schema:
      return among(listed_names(session.list(contract::kListSchemas), &contract::SchemaInfo::pattern));
    case NameKind::gray_release:
      return among(known_gray_releases(session));
    default:
      return "";
  }
}

// For an error that names a typed word and lists the valid ones: the nearest of these; else "".
std::string meant_in_list(const std::vector<TypedName>& typed, const Error& error) {
  std::vector<std::string> valid;
  for (const std::string_view field : {"names", "kinds", "codes", "replicas"}) {
    const boost::json::value* const list = error.values.if_contains(field);
    if (list == nullptr || !list->is_array()) continue;
    for (const boost::json::value& each : list->get_array())
      if (each.is_string()) valid.emplace_back(each.get_string());
  }
  for (const TypedName& each : typed) {
    for (const std::string_view word : split(each.text, ',')) {
      const auto is_word = [&](const auto& field) {
        return field.value().is_string() && std::string_view(field.value().get_string()) == word;
      };
      if (std::ranges::any_of(error.values, is_word)) return near_miss(word, valid);
    }
  }
  return "";
}

Result<> error_of_unknown(const std::optional<UnknownName>& unknown) {
  if (!unknown) return {};
  return fail(Code::not_found, unknown->sentence + did_you_mean(unknown->meant));
}

}  // namespace

Result<> check_place(Session& session, const std::string& place) {
  return error_of_unknown(unknown_place(session, place, Depth::prefix));
}

Result<> check_typed_places(Session& session, const CLI::App& command) {
  for (const auto& [kind, text] : typed_names(command)) {
    if (kind == NameKind::prefix) TRYV(check_place(session, text));
    if (kind == NameKind::place) TRYV(error_of_unknown(unknown_place(session, text, Depth::config)));
    if (kind == NameKind::application) TRYV(error_of_unknown(unknown_application(session, text)));
  }
  return {};
}

Error with_meant_name(Session& session, const CLI::App& command, Error error) {
  const std::vector<TypedName> typed = typed_names(command);
  std::string meant = meant_in_list(typed, error);
  const bool may_be_about_name = error.code == Code::not_found || error.code == Code::permission_denied;
  const bool was_right_once = error.is<errors::ConfigWasDeleted>() || error.is<errors::ConfigAlreadyDeleted>();
  if (may_be_about_name && !was_right_once && session.has_asked()) {
    // A command can have thousands of keys, and each costs requests.
    constexpr std::size_t kMaxChecked = 8;
    std::size_t checked = 0;
    for (const TypedName& each : typed) {
      if (meant.empty() && each.kind != NameKind::other && checked++ < kMaxChecked)
        meant = meant_name(session, each, error);
    }
  }
  const std::string advice = did_you_mean(meant);
  return error.message.contains(advice) ? error : std::move(error).with_advice(advice);
}

Result<> check_user(Session& session, const std::string& name, std::vector<std::string> seen) {
  const KnownNames users = known_users(session);
  if (users) seen.insert(seen.begin(), users->begin(), users->end());
  if (users && name.starts_with("key:")) {
    const KnownNames keys = listed_names(session.list(contract::kListKeys),
                                         [](const auto& each) { return actor_of_key(each.key.id, each.key.name); });
    if (keys) seen.insert(seen.end(), keys->begin(), keys->end());
  }
  if (!is_missing_in(seen, name)) return {};
  return fail(Code::not_found,
              translated("there is no user or access key \"{}\" in the records that you can read", name) +
                  did_you_mean(near_miss(name, seen)));
}

Result<> check_sources(Session& session, const std::string& place, const std::vector<std::string>& sources) {
  const std::string own = place.ends_with('/') ? place : place + '/';
  if (std::ranges::any_of(sources, [&](const std::string& each) { return each.starts_with(own); })) return {};
  Result<> known = check_place(session, place);
  if (known || sources.empty()) return known;
  session.add_notice(translated("warning: {}", translated_error(known.error())));
  return {};
}

void warn_of_unknown_application(Session& session, const std::string& name) {
  if (name.empty() || is_pattern(name)) return;
  if (const auto unknown = unknown_application(session, name))
    session.add_notice(translated("warning: {}", unknown->sentence + did_you_mean(unknown->meant)));
}

}  // namespace cc::cli
