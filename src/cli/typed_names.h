// Finds typing mistakes in the names that a command was given. The value names of --help say what a word names: CONFIG,
// WHERE, PLACE, ENV, APP, USER and others. So a new command needs no code for this.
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
Result<> check_typed_places(Session& session, const CLI::App& command);
// The same for one place: "prod/shop", or "prod/shop/default/app" for all configs that begin with it.
Result<> check_place(Session& session, const std::string& place);

// For an answer that is merged from the configs `sources`. An unknown place is an error if there are none, and else a
// notice: the answer is then that of the default cluster or of the shared application.
Result<> check_sources(Session& session, const std::string& place, const std::vector<std::string>& sources);

// Adds what was probably meant to an error of the parsed `command`, if the error is about a mistyped name.
Error with_meant_name(Session& session, const CLI::App& command, Error error);

// For a filter by a person that matches no record: returns not_found, with a suggestion, unless it is a user or a key.
// `seen`: names in other records, for callers who may not list users.
Result<> check_user(Session& session, const std::string& name, std::vector<std::string> seen);

// Adds a notice if there is no such application. For changes that may precede it, such as a role for it.
void warn_of_unknown_application(Session& session, const std::string& name);

}  // namespace cc::cli
