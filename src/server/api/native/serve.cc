#include "server/api/native/serve.h"

#include <stdexcept>

#include "server/api/forwarding.h"
#include "server/api/native/responses.h"

namespace cc::api::native {
namespace {

using In = contract::Field::In;

Result<> read_query(const contract::OperationInfo& operation, const http::Request& from, void* into,
                    service::Call& call) {
  const auto parameters = fields_in(In::query, operation.request(), into);
  std::vector<std::string_view> known;
  known.reserve(parameters.size() + 3);
  for (const auto& each : parameters)
    known.push_back(each.field.name);
  if ((operation.accepts & contract::kConsistency) != 0) known.insert(known.end(), {"consistency", "min_revision"});
  if ((operation.accepts & contract::kDryRun) != 0) known.emplace_back("dry_run");
  TRYV(check_query(from, known));
  if ((operation.accepts & contract::kDryRun) != 0) {
    const contract::Field dry_run{
        .presence = contract::Field::Presence::if_set, .name = "dry_run", .type = &contract::type_for<bool>()};
    TRYV(contract::read_parameter({dry_run, &call.dry_run}, from.query(dry_run.name)));
  }
  for (const auto& each : parameters)
    TRYV(read_parameter(each, from.query(each.field.name)));
  return {};
}

// The captures are in the order of the path, whatever that of the table is.
const std::string& capture_of(const http::Request& request, std::string_view path, std::string_view name) {
  for (const std::string& capture : request.captures) {
    path.remove_prefix(path.find('{') + 1);
    if (path.starts_with(name) && (path[name.size()] == '}' || path[name.size()] == '.')) return capture;
  }
  throw std::logic_error("the path of an operation lacks a parameter of its request");
}

}  // namespace

Result<> read_request(const contract::OperationInfo& operation, const http::Request& from, JsonLimits limits,
                      void* into, service::Call& call) {
  const contract::Record& table = operation.request();
  TRYV(read_query(operation, from, into, call));
  for (const auto& each : fields_in(In::path, table, into))
    TRYV(read_parameter(each, capture_of(from, operation.path, each.field.name)));
  for (const auto& each : fields_in(In::header, table, into)) {
    const std::string_view value = from.header(each.field.name);
    TRYV(read_parameter(each, value.empty() ? std::nullopt : std::optional<std::string>(value)));
  }
  if (has_json_body(operation)) {
    TRY(const json::object body, json_object_of(from, limits));
    TRYV(read_members(table, body, into, contract::Reading::strict));
  }
  return run_checks(table, into);
}

http::Response write_response(const contract::OperationInfo& operation, const service::Call& call, const void* body,
                              const ReplyHead& head) {
  const bool only_checked = call.dry_run && !head.also_after_dry_run && (operation.accepts & contract::kDryRun) != 0;
  const unsigned status = only_checked ? 204 : head.status != 0 ? head.status : operation.successes.front().status;
  http::Response response = status == 204 || status == 304 || operation.response == nullptr
                                ? http::Response(status)
                                : json_response(status, operation.response().write(body));
  mark_repeated(response, head.repeated && !only_checked);
  for (const auto& [name, value] : head.headers)
    response.header(name, value);
  return response;
}

void Routes::add(const contract::OperationInfo& operation, const RouteOptions& options, Action act) {
  http::Handler handler;
  if (contract::needs_current_node(operation)) {
    handler = when_current(context_, std::move(act), operation.login, options.fingerprint);
  } else if (operation.login == contract::Login::ignored) {
    handler = without_authentication(context_, std::move(act));
  } else {
    handler = authenticated(context_, std::move(act));
  }
  if (options.at_voter) handler = at_voter(context_, std::move(handler));
  serve_by_hand(operation, std::move(handler), options.cost);
}

void Routes::serve_by_hand(const contract::OperationInfo& operation, http::Handler handler, http::Cost cost) {
  describe(operation);
  router_.add(operation.method, std::string(operation.path), std::move(handler), cost);
}

}  // namespace cc::api::native
