#include "cli/configs/confirm_new_application.h"

#include <algorithm>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/yaml.h"

namespace cc::cli {
namespace {

namespace json = boost::json;

struct NewPlace {
  std::string note, what;  // "this makes the application \"shpo\"", "make the application \"shpo\""
  std::string near;        // an existing name, or ""
};

std::string near_in(const json::array& places, std::string_view member, const std::string& name) {
  std::vector<std::string> names;
  for (const json::value& each : places)
    names.push_back(member_text(each, member));
  return std::string(closest_match(name, {names.begin(), names.end()}));
}

// nullopt if everything exists, or if the application is only new in this environment.
Result<std::optional<NewPlace>> new_place(Session& session, const ConfigKey& key) {
  TRY(const bool known, session.is_there("/v1/applications/" + percent_encode(key.application)));
  if (!known) {
    TRYV(session.get_json("/v1/environments/" + percent_encode(key.environment)));  // must exist
    TRY(const json::array applications, session.list("/v1/applications", {}, {}));
    return NewPlace{translated("this makes the application \"{}\"", key.application),
                    translated("make the application \"{}\"", key.application),
                    near_in(applications, "name", key.application)};
  }
  if (key.cluster.empty()) return std::nullopt;
  TRY(const json::value clusters, session.get_json(with_query("/v1/clusters", {{"environment", key.environment},
                                                                               {"application", key.application}})));
  const json::array& all = clusters.at("items").as_array();
  const auto is_it = [&](const json::value& each) { return member_text(each, "cluster") == key.cluster; };
  if (all.empty() || std::ranges::any_of(all, is_it)) return std::nullopt;
  return NewPlace{translated("the cluster \"{}\" of {} is new", key.cluster, key.application),
                  translated("use the new cluster \"{}\" of {}", key.cluster, key.application),
                  near_in(all, "cluster", key.cluster)};
}

}  // namespace

Result<> confirm_new_application(Session& session, const ConfigKey& key) {
  const auto found = new_place(session, key);
  // Without read permission, the change itself returns the error.
  if (!found || !*found) return {};
  const auto& [note, what, near] = **found;
  fmt::print(stderr, "{}{}\n", note, near.empty() ? "" : translated("; did you mean \"{}\"?", near));
  if (near.empty() || !input_is_terminal()) return {};
  return session.confirm(what);
}

}  // namespace cc::cli
