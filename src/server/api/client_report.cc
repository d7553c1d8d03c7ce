#include "server/api/client_report.h"

#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "server/api/authentication.h"
#include "server/api/json_body.h"
#include "server/service/reads/placeholder_passwords.h"
#include "server/service/reads/taken_back.h"

namespace cc::api {

Result<contract::ClientReport> parse_client_report(const http::Request& request) {
  TRY(const auto body, parse_json(request.body, {.max_values = 10 * contract::ClientReport::kMaxConfigs}));
  return contract::from_json<contract::ClientReport>(body, contract::DecodeMode::strict);
}

service::FollowedConfigs resolve_versions(const contract::ClientReport::Config& config,
                                          std::vector<std::string> addresses,
                                          const std::function<Revision(std::string_view)>& to_revision) {
  return {.addresses = std::move(addresses),
          .received = to_revision(config.received),
          .applied = config.applied ? to_revision(*config.applied) : 0};
}

Task<http::Response> accept_client_report(service::ServiceContext& services, const http::Request& request,
                                          const service::RequestContext& ctx, std::string_view protocol,
                                          const contract::ClientReport& report,
                                          std::span<const service::FollowedConfigs> followed) {
  if (report.is_query) {
    const bool is_rollback = co_await service::includes_rollback(services, ctx, followed);
    const auto revealed = co_await service::reveal_passwords_with_placeholders(services, ctx, followed);
    if (!revealed) co_return http::Response::error(503, revealed.error(), request.request_id);
    boost::json::array passwords;
    for (const std::string& password : *revealed)
      passwords.emplace_back(to_base64url(password));
    co_return http::Response::json(
        200, fmt::format(R"({{"rollback":{},"passwords":{}}})", is_rollback, boost::json::serialize(passwords)));
  }
  const auto interval = service::record_client_report(
      services, make_requester(request, *ctx.caller, protocol, ctx.instance), report, followed);
  co_return http::Response::json(200, fmt::format(R"({{"interval":{}}})", interval.count()));
}

}  // namespace cc::api
