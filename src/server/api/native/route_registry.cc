#include "server/api/native/route_registry.h"

#include <stdexcept>

#include "server/api/forwarding.h"
#include "server/api/native/responses.h"

namespace cc::api::native {
namespace {

using In = contract::FieldDescriptor::Location;

Result<> read_query(const contract::OperationInfo& operation, const http::Request& request, void* out,
                    service::RequestContext& ctx) {
  const auto parameters = bind_fields(In::query, operation.request_descriptor(), out);
  std::vector<std::string_view> known;
  known.reserve(parameters.size() + 3);
  for (const auto& field : parameters)
    known.push_back(field.field.name);
  if ((operation.features & contract::kAcceptsConsistency) != 0)
    known.insert(known.end(), {"consistency", "min_revision"});
  if ((operation.features & contract::kAcceptsDryRun) != 0) known.emplace_back("dry_run");
  TRYV(validate_query_parameters(request, known));
  if ((operation.features & contract::kAcceptsDryRun) != 0) {
    const contract::FieldDescriptor dry_run{.presence = contract::FieldDescriptor::Presence::omit_empty,
                                            .name = "dry_run",
                                            .codec = &contract::default_codec<bool>()};
    TRYV(contract::decode_parameter({dry_run, &ctx.dry_run}, request.query_param(dry_run.name)));
  }
  for (const auto& field : parameters)
    TRYV(decode_parameter(field, request.query_param(field.field.name)));
  return {};
}

// The captures are in the order of the path, whatever that of the table is.
const std::string& find_capture(const http::Request& request, std::string_view path, std::string_view name) {
  for (const std::string& capture : request.path_params) {
    path.remove_prefix(path.find('{') + 1);
    if (path.starts_with(name) && (path[name.size()] == '}' || path[name.size()] == '.')) return capture;
  }
  throw std::logic_error("the path of an operation lacks a parameter of its request");
}

}  // namespace

Result<> decode_request(const contract::OperationInfo& operation, const http::Request& request, JsonLimits limits,
                        void* decoded_request, service::RequestContext& ctx) {
  const contract::RecordDescriptor& table = operation.request_descriptor();
  TRYV(read_query(operation, request, decoded_request, ctx));
  for (const auto& field : bind_fields(In::path, table, decoded_request))
    TRYV(decode_parameter(field, find_capture(request, operation.path, field.field.name)));
  for (const auto& field : bind_fields(In::header, table, decoded_request)) {
    const std::string_view value = request.header(field.field.name);
    TRYV(decode_parameter(field, value.empty() ? std::nullopt : std::optional<std::string>(value)));
  }
  if (has_json_body(operation)) {
    TRY(const json::object body, parse_json_body(request, limits));
    TRYV(decode_members(table, body, decoded_request, contract::DecodeMode::strict));
  }
  return run_validators(table, decoded_request);
}

http::Response encode_response(const contract::OperationInfo& operation, const service::RequestContext& ctx,
                               const void* body, const ReplyMetadata& metadata) {
  const bool omit_body =
      ctx.dry_run && !metadata.send_body_on_dry_run && (operation.features & contract::kAcceptsDryRun) != 0;
  const unsigned status = omit_body ? 204 : metadata.status != 0 ? metadata.status : operation.responses.front().status;
  http::Response response = status == 204 || status == 304 || operation.response_codec == nullptr
                                ? http::Response(status)
                                : json_response(status, operation.response_codec().encode(body));
  set_idempotent_replay_header(response, metadata.is_idempotent_replay && !omit_body);
  for (const auto& [name, value] : metadata.headers)
    response.add_header(name, value);
  return response;
}

void RouteRegistry::register_handler(const contract::OperationInfo& operation, const RouteOptions& options,
                                     RouteHandler route_handler) {
  http::Handler handler;
  if (contract::requires_up_to_date_node(operation)) {
    handler = make_write_handler(services_, std::move(route_handler), operation.auth, options.fingerprint_source);
  } else if (operation.auth == contract::AuthPolicy::none) {
    handler = make_anonymous_handler(services_, std::move(route_handler));
  } else {
    handler = make_authenticated_handler(services_, std::move(route_handler));
  }
  if (options.forward_to_voter) handler = with_voter_forwarding(services_, std::move(handler));
  add_raw_route(operation, std::move(handler), options.cost);
}

void RouteRegistry::add_raw_route(const contract::OperationInfo& operation, http::Handler handler,
                                  http::HandlerCost cost) {
  add_to_openapi(operation);
  router_.add(operation.method, std::string(operation.path), std::move(handler), cost);
}

}  // namespace cc::api::native
