// What the steps of one run of a move share.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include "base/result.h"
#include "cli/releases/transfer/import_marks.h"
#include "cli/releases/transfer/import_options.h"
#include "cli/session.h"
#include "client/importers/move/old_environment.h"
#include "client/importers/move/plan.h"
#include "model/migration.h"

namespace cc::cli {

// Read from the old server at a time, and the most in one revision.
inline constexpr std::size_t kConfigsInBatch = 200;

struct MoveReport {
  struct Counts {
    std::size_t published = 0, unchanged = 0, deleted = 0, earlier_releases = 0, drafts = 0, gray_releases = 0;
  };
  using NamesByReason = std::map<std::string, std::set<std::string>>;

  std::map<std::string, Counts> environments;
  std::size_t other_changes = 0;
  NamesByReason problems;  // they fail the move
  NamesByReason notes;

  void add_kept(const std::string& name);
  std::string text() const;
  boost::json::object json() const;
};

// One environment, in the old server and here before this run.
struct MovedEnvironment {
  std::string name, description;
  importers::OldEnvironment old{};                   // only the configs that the plan selects
  std::set<std::string> listed{};                    // the addresses of all its configs
  std::map<std::string, std::string> md5s{};         // of the configs here, by address
  std::map<std::string, MigratedConfig> imported{};  // by address

  ConfigKey key_of(const importers::Config& config) const {
    return {name, config.application, config.cluster, config.name};
  }
};

using MovedEnvironments = std::map<std::string, MovedEnvironment>;  // by name

struct MoveRun {
  Session& session;
  const ImportOptions& options;
  const importers::MovePlan& plan;
  ImportMarks marks{session, plan.product()};
  MoveReport report{};
  std::map<std::string, Application> applications{};  // those of the plan that exist here

  // Brings one fact, such as the team of an application, from `here` to `wanted`, unless it was changed here since a
  // move has set it. "" means that it does not exist. Returns whether it is as wanted now.
  Result<bool> bring(const std::string& name, const std::string& wanted, const std::string& here,
                     const std::function<Result<>()>& change);
  // The same for a fact that is true or false.
  Result<bool> create(const std::string& name, bool exists, const std::function<Result<>()>& change) {
    return bring(name, "yes", exists ? "yes" : "", change);
  }
  // Whether clients need no credential. Requires: the old server and the plan have the application.
  bool stays_open(const MovedEnvironment& environment, const std::string& application) const;
  // Reports a refusal as a problem and returns false, so that the other steps go on. Fails if they cannot work either.
  Result<bool> succeeded(const std::string& name, const Result<>& outcome);

  // A change for bring().
  template <class Request, class Response>
  std::function<Result<>()> by(const contract::Operation<Request, Response>& operation,
                               const std::type_identity_t<Request>& request) {
    return by(client::request_of(operation, request));
  }
  std::function<Result<>()> by(http::ClientRequest request);
};

// The names of all environments, applications, teams or users.
template <class Item>
Result<std::set<std::string>> names_here(Session& session, const contract::Operation<PageRequest, Page<Item>>& list) {
  TRY(const auto all, session.list(list));
  std::set<std::string> names;
  for (const Item& each : all)
    names.insert(each.name);
  return names;
}

// Whether the plan leaves the config behind.
bool is_excluded(const importers::MovePlan& plan, const importers::Config& config);

}  // namespace cc::cli
