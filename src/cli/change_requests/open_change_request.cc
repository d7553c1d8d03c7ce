#include "cli/change_requests/open_change_request.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "cli/address.h"
#include "cli/translated.h"
#include "cli/yaml.h"

namespace cc::cli {
namespace {

constexpr std::string_view kChangeRequests = "/v1/change-requests";

http::ClientRequest proposing_request(const ProposedRequest& planned) {
  if (planned.number == 0) return json_request("POST", std::string(kChangeRequests), planned.body);
  http::ClientRequest request =
      json_request("PUT", fmt::format("{}/{}", kChangeRequests, planned.number), planned.body);
  request.headers.emplace_back("If-Match", etag_of(planned.revision));
  return request;
}

Result<> withdraw_request(Session& session, const ProposedRequest& planned) {
  http::ClientRequest review = json_request("POST", fmt::format("{}/{}/reviews", kChangeRequests, planned.number),
                                            {{"verdict", "withdraw"}, {"text", "nothing is left to change"}});
  review.headers.emplace_back("If-Match", etag_of(planned.revision));
  TRY(const boost::json::value request, session.call_json(std::move(review)));
  return session.print(
      request, [&] { return translated("withdrew {}, because nothing is left to change\n", summary_of(request)); });
}

}  // namespace

std::string approvals_of(const boost::json::value& request) {
  const std::size_t given = request.at("approvals").as_array().size();
  const std::string needed = member_text(request, "approvals_needed");
  return given == 0 && needed == "0" ? "" : translated("{} of {}", given, needed);
}

bool is_approved(const boost::json::value& request) {
  return request.at("approvals").as_array().size() >= request.at("approvals_needed").to_number<std::uint64_t>();
}

std::string summary_of(const boost::json::value& request) {
  const std::string number = member_text(request, "number"), environment = member_text(request, "environment");
  const std::string approvals = approvals_of(request);
  const std::size_t count = request.at("configs").as_array().size();
  if (approvals.empty()) {
    return translated_plural(count, "change request {} ({}): {} config", "change request {} ({}): {} configs", number,
                             environment, count);
  }
  return translated_plural(count, "change request {} ({}): {} config, {} approvals",
                           "change request {} ({}): {} configs, {} approvals", number, environment, count, approvals);
}

Result<boost::json::array> updated_configs(const boost::json::value& request, boost::json::array configs,
                                           const std::vector<std::string>& without) {
  std::map<std::string, boost::json::value> named;
  for (boost::json::value& config : configs)
    named.insert_or_assign(member_text(config, "key"), std::move(config));
  std::set<std::string> removed(without.begin(), without.end());
  boost::json::array all;
  for (const boost::json::value& config : request.at("configs").as_array()) {
    const std::string key = member_text(config, "key");
    if (removed.erase(key) != 0) continue;
    if (auto replaced = named.extract(key); !replaced.empty()) {
      all.push_back(std::move(replaced.mapped()));
    } else {
      all.push_back({{"key", key}, {"keep", true}});
    }
  }
  const std::string number = member_text(request, "number");
  if (!removed.empty()) return wrong_usage(translated("{} is not in change request {}", *removed.begin(), number));
  for (auto& [key, config] : named)
    all.push_back(std::move(config));
  if (!all.empty()) return all;
  return wrong_usage(
      translated("change request {0} would be empty; to close it: config-center change withdraw {0}", number));
}

Result<ProposedRequest> plan_request(Session& session, Proposal proposal) {
  TRY(const boost::json::value caller, session.get_json("/v1/whoami"));
  TRY(const boost::json::array open,
      session.list("/v1/change-requests",
                   {{"environment", proposal.environment}, {"author", member_text(caller, "name")}}, {}));
  ProposedRequest planned;
  planned.changes = !proposal.configs.empty();
  const boost::json::value* request = nullptr;
  for (const boost::json::value& each : open)
    if (member_text(each, "title") == proposal.title) request = &each;
  if (request != nullptr) {
    planned.number = request->at("number").to_number<std::uint64_t>();
    planned.revision = request->at("revision").to_number<std::uint64_t>();
    for (const boost::json::value& config : request->at("configs").as_array()) {
      const std::string key = member_text(config, "key");
      if (proposal.compares(key)) {
        planned.changes = true;
      } else {
        proposal.configs.push_back({{"key", key}, {"keep", true}});
      }
    }
  }
  // Always in the same order, because approvals of the same contents remain valid.
  std::ranges::sort(proposal.configs, {}, [](const boost::json::value& config) { return member_text(config, "key"); });
  planned.body["title"] = proposal.title;
  planned.body["description"] = proposal.description;
  if (!proposal.configs.empty()) planned.body["configs"] = std::move(proposal.configs);
  return planned;
}

Result<> put_request(Session& session, const ProposedRequest& planned, const std::string& up_to_date) {
  if (!planned.changes) return session.print({{"configs", boost::json::array()}}, [&] { return up_to_date; });
  if (planned.is_empty()) return withdraw_request(session, planned);
  TRY(const boost::json::value request, session.call_json(proposing_request(planned)));
  return print_request(session, planned, request);
}

Result<> check_request(Session& session, const ProposedRequest& planned) {
  if (!planned.changes) return {};
  if (!planned.is_empty()) return session.check_change(proposing_request(planned));
  if (!session.notice.empty()) session.notice += '\n';
  session.notice +=
      translated("change request {} would be withdrawn, because nothing is left to change", planned.number);
  return {};
}

Result<> print_request(Session& session, const ProposedRequest& planned, const boost::json::value& request) {
  return session.print(request, [&] {
    return planned.number == 0 ? translated("opened {}\n", summary_of(request))
                               : translated("updated {}\n", summary_of(request));
  });
}

}  // namespace cc::cli
