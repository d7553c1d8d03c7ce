// The option --team of lists.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "cli/session.h"
#include "model/types.h"

namespace cc::contract {
struct AccessKeyResponse;
struct ConfigInfo;
struct Instance;
struct SchemaInfo;
struct SubscriptionResponse;
}  // namespace cc::contract

namespace cc::cli {

// What belongs to a team, as far as the caller may see: its applications, and the shared configs that it owns.
class TeamFilter {
 public:
  // Sends requests. Fails with not_found for a team that the caller cannot see, whether or not it exists. For an empty
  // name, it sends none and returns a filter that accepts everything.
  static Result<TeamFilter> load(Session& session, const std::string& team);

  bool accepts_config(std::string_view address) const;
  bool accepts(const Application& application) const;
  bool accepts(const contract::ConfigInfo& config) const;
  bool accepts(const Draft& draft) const;
  // Accepts an instance that reads one of the team's configs.
  bool accepts(const contract::Instance& instance) const;
  // These accept what names the team or one of its applications, but not what applies to all applications.
  bool accepts(const contract::AccessKeyResponse& key) const;
  bool accepts(const contract::SubscriptionResponse& subscription) const;
  bool accepts(const contract::SchemaInfo& schema) const;

 private:
  bool accepts_application(std::string_view name) const { return team_.empty() || applications_.contains(name); }

  std::string team_;
  std::set<std::string, std::less<>> applications_;
  std::string shared_application_;
  TeamByConfigName config_teams_;
};

// Adds --team, which sets `team`.
void add_team_option(CLI::App& command, std::string& team);

// Like Session::list_all(), but if `options.team` is set, only its items are returned and count toward the limit.
template <class Request, class Item>
Result<api_client::ParsedResponse<std::vector<Item>>> list_for_team(
    Session& session, const contract::Operation<Request, Page<Item>>& operation,
    const std::type_identity_t<Request>& request, ListOptions options, const ReadConsistency& consistency = {}) {
  TRY(const TeamFilter team, TeamFilter::load(session, options.team));
  if (!options.team.empty()) {
    options.filter = [&team](const boost::json::value& json) {
      const auto item = contract::from_json<Item>(json, contract::DecodeMode::lenient);
      return !item || team.accepts(*item);  // list_all() reports an invalid item.
    };
  }
  return session.list_all(operation, request, options, consistency);
}

}  // namespace cc::cli
