// Detects typos in the names passed to a command. An argument's value name in --help (CONFIG, PREFIX, SCOPE, ENV, APP,
// USER and so on) determines what it refers to, so new commands get these checks for free.
//
// Names are only compared with lists that the caller may read, so a hidden name looks like a nonexistent one. If a list
// cannot be fetched, the check passes. The checks send blocking requests, so they run only after an empty result or an
// error.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace CLI {
class App;
}

namespace cc::cli {

class Session;

// Fails with not_found and a suggestion if the parsed `command` names an unknown environment, application, cluster or
// config.
Result<> validate_scope_args(Session& session, const CLI::App& command);
// Like validate_scope_args(), but for one scope such as "prod/shop", or a prefix such as "prod/shop/default/app".
Result<> validate_scope(Session& session, const std::string& scope);

// Validates the scope of a result that was merged from `source_addresses`. An unknown scope is an error if there are no
// sources. Otherwise it only adds a notice, since the result came from the default cluster or the shared application.
Result<> validate_merged_config_scope(Session& session, const std::string& scope,
                                      const std::vector<std::string>& source_addresses);

// Appends a "did you mean" suggestion if `error` is about a mistyped name in the parsed `command`.
Error add_name_suggestion(Session& session, const CLI::App& command, Error error);

// Call this when an actor filter matches no record. Fails with not_found and a suggestion unless `name` is a user, an
// access key, or in `known_names`. These are names from other records, for callers who may not list users.
Result<> validate_actor_name(Session& session, const std::string& name, std::vector<std::string> known_names);

// Adds a notice if the application does not exist. Use it for changes that may precede the application, such as grants.
void warn_if_unknown_application(Session& session, const std::string& name);

}  // namespace cc::cli
