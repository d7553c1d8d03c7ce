// Finds typing mistakes in the names that a command was given. The value names of --help say what a word names: CONFIG,
// PREFIX, SCOPE, ENV, APP, USER and others. So a new command needs no code for this.
//
// Names are compared only with lists that the caller may read: a hidden name is treated like one that does not exist.
// A list that cannot be read finds no mistake. These requests are made only after an empty answer or an error.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace CLI {
class App;
}

namespace cc::cli {

class Session;

// Returns not_found, with a suggestion, for an unknown environment, application, cluster or config of the parsed
// `command`.
Result<> validate_scope_args(Session& session, const CLI::App& command);
// The same for one place: "prod/shop", or "prod/shop/default/app" for all configs that begin with it.
Result<> validate_scope(Session& session, const std::string& scope);

// For an answer that is merged from the configs `source_addresses`. An unknown place is an error if there are none, and
// else a notice: the answer is then that of the default cluster or of the shared application.
Result<> validate_merged_scope(Session& session, const std::string& scope,
                               const std::vector<std::string>& source_addresses);

// Adds what was probably meant to an error of the parsed `command`, if the error is about a mistyped name.
Error add_name_suggestion(Session& session, const CLI::App& command, Error error);

// For a filter by a person that matches no record: returns not_found, with a suggestion, unless it is a user or a key.
// `known_names`: names in other records, for callers who may not list users.
Result<> validate_actor_name(Session& session, const std::string& name, std::vector<std::string> known_names);

// Adds a notice if there is no such application. For changes that may precede it, such as a role for it.
void warn_if_unknown_application(Session& session, const std::string& name);

}  // namespace cc::cli
