#include "cli/configs/confirm_new_application.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/administration/application_names.h"
#include "cli/suggestion.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/places/applications.h"
#include "contract/places/environments.h"

namespace cc::cli {
namespace {

struct NewPlace {
  std::string note, what;  // "this makes the application \"shpo\"", "make the application \"shpo\""
  std::string near;        // an existing name, or ""
};

template <class Place>
std::string near_in(const std::vector<Place>& places, const std::string& name) {
  std::vector<std::string> names;
  names.reserve(places.size());
  for (const Place& each : places)
    names.push_back(each.name);
  return near_miss(name, names);
}

// nullopt if everything exists, or if the application is only new in this environment.
Result<std::optional<NewPlace>> new_place(Session& session, const ConfigKey& key) {
  TRY(const auto known, session.find(contract::kReadApplication, {key.application}));
  if (!known) {
    TRYV(session.call(contract::kReadEnvironment, {key.environment}));  // must exist
    TRY(const auto applications, session.list(contract::kListApplications));
    if (ApplicationNames(session).is_shared(key.application)) {
      return NewPlace{
          translated("this creates the shared application \"{}\", which every application can read", key.application),
          translated("create the shared application \"{}\", which every application can read", key.application), ""};
    }
    return NewPlace{translated("this creates the application \"{}\"", key.application),
                    translated("create the application \"{}\"", key.application),
                    near_in(applications, key.application)};
  }
  if (key.cluster.empty()) return std::nullopt;
  TRY(const auto all, session.list(contract::kListClusters, {key.environment, key.application}));
  if (all.empty() || std::ranges::find(all, key.cluster, &Cluster::name) != all.end()) return std::nullopt;
  return NewPlace{translated("the cluster \"{}\" of {} is new", key.cluster, key.application),
                  translated("use the new cluster \"{}\" of {}", key.cluster, key.application),
                  near_in(all, key.cluster)};
}

}  // namespace

Result<> confirm_new_application(Session& session, const ConfigKey& key) {
  const auto found = new_place(session, key);
  // Without read permission, the change itself returns the error.
  if (!found || !*found) return {};
  const auto& [note, what, near] = **found;
  fmt::print(stderr, "{}{}\n", note, did_you_mean(near));
  if (near.empty() || !input_is_terminal()) return {};
  return session.confirm(what);
}

}  // namespace cc::cli
