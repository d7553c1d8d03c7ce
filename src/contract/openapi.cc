#include "contract/openapi.h"

#include <algorithm>
#include <map>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "embedded/openapi_common.h"

namespace cc::contract {
namespace {

// The shared response of each status, in openapi_common.json.
constexpr std::pair<unsigned, std::string_view> kErrorResponses[] = {
    {400, "Invalid"},       {401, "Unauthenticated"}, {403, "Denied"},   {404, "NotFound"},      {408, "Timeout"},
    {409, "AlreadyExists"}, {412, "Conflict"},        {413, "TooLarge"}, {414, "TargetTooLong"}, {422, "KeyUsed"},
    {429, "TooMany"},       {431, "HeaderTooLarge"},  {500, "Internal"}, {503, "Unavailable"},   {504, "LogTimeout"}};

json::object make_component_ref(std::string_view kind, std::string_view name) {
  return {{"$ref", fmt::format("#/components/{}/{}", kind, name)}};
}

json::array build_parameters(const OperationInfo& operation, json::object& named_schemas) {
  json::array parameters;
  for (const auto& [location, location_name] :
       {std::pair(FieldDescriptor::Location::path, "path"), std::pair(FieldDescriptor::Location::query, "query"),
        std::pair(FieldDescriptor::Location::header, "header")}) {
    for (const auto& [field, value] : bind_fields(location, operation.request_descriptor(), nullptr)) {
      json::object parameter{{"name", field.name}, {"in", location_name}, {"description", field.description}};
      if (field.presence == FieldDescriptor::Presence::required) parameter["required"] = true;
      parameter["schema"] = make_field_schema(field, named_schemas);
      if (!field.example.empty()) parameter["example"] = json::parse(field.example);
      parameters.push_back(std::move(parameter));
    }
  }
  for (const auto& [accepted, name] :
       {std::pair(kAcceptsConsistency, "consistency"), std::pair(kAcceptsConsistency, "minRevision"),
        std::pair(kAcceptsDryRun, "dryRunOfChange"), std::pair(kAcceptsIdempotencyKey, "idempotencyKey"),
        std::pair(kAcceptsEmergencyHeader, "emergency"), std::pair(kAcceptsPipelineHeader, "pipeline")}) {
    if ((operation.features & accepted) != 0) parameters.push_back(make_component_ref("parameters", name));
  }
  parameters.push_back(make_component_ref("parameters", "requestId"));
  return parameters;
}

json::object json_content(json::object schema, json::value example) {
  json::object media{{"schema", std::move(schema)}};
  if (!example.is_null()) media["example"] = std::move(example);
  return {{"application/json", std::move(media)}};
}

// Null if it has none.
json::value build_request_body(const OperationInfo& operation, json::object& named_schemas) {
  if (!operation.openapi_request_body.empty()) return json::parse(operation.openapi_request_body);
  if (!has_json_body(operation)) return nullptr;
  const RecordDescriptor& request = operation.request_descriptor();
  const bool required =
      std::ranges::any_of(bind_fields(FieldDescriptor::Location::body, request, nullptr), [](const BoundField& bound) {
        return bound.field.presence == FieldDescriptor::Presence::required ||
               bound.field.presence == FieldDescriptor::Presence::nullable;
      });
  return json::object{
      {"required", required},
      {"content", json_content(make_record_schema(request, named_schemas), make_record_example(request))}};
}

json::object build_success_response(const OperationInfo& operation, const ResponseSpec& success,
                                    json::object& named_schemas) {
  json::object headers;
  std::string names = "X-Request-Id ";
  if ((operation.features & kAcceptsIdempotencyKey) != 0) names += "X-Config-Repeated ";
  if ((operation.features & kAcceptsEmergencyHeader) != 0) names += "X-Config-Superseded ";
  if ((operation.features & kAcceptsConsistency) != 0 || operation.stale_policy == StaleNodePolicy::serve_stale)
    names += "X-Config-Stale ";
  names += success.header_names;
  for (const std::string_view name : split(trim(names), ' '))
    headers[name] = make_component_ref("headers", name);
  json::object response{{"description", success.description}, {"headers", std::move(headers)}};
  if (!success.openapi_content.empty()) {
    response["content"] = json::parse(success.openapi_content);
  } else if (operation.response_codec != nullptr && success.status != 204 && success.status != 304) {
    const Codec& codec = operation.response_codec();
    const json::value default_example = codec.make_example != nullptr ? codec.make_example() : json::value();
    response["content"] = json_content(codec.make_schema(named_schemas),
                                       success.example.empty() ? default_example : json::parse(success.example));
  }
  return response;
}

std::set<unsigned> error_statuses(const OperationInfo& operation) {
  std::set<unsigned> statuses{400, 414, 431, 500, 503, 504};
  if (operation.auth != AuthPolicy::none) statuses.insert({401, 403, 429});
  if (!operation.openapi_request_body.empty() || has_json_body(operation)) statuses.insert({408, 413});
  if ((operation.features & kAcceptsIdempotencyKey) != 0) statuses.insert(422);
  if (operation.path.contains('{')) statuses.insert(404);
  for (const BoundField& header :
       bind_fields(FieldDescriptor::Location::header, operation.request_descriptor(), nullptr))
    if (header.field.name == "If-Match") statuses.insert(412);
  statuses.insert(operation.extra_statuses.begin(), operation.extra_statuses.end());
  for (const unsigned status : operation.excluded_statuses)
    statuses.erase(status);
  return statuses;
}

json::object sort_by_key(const json::object& object) {
  std::map<std::string_view, const json::value*> members;
  for (const auto& member : object)
    members.emplace(member.key(), &member.value());
  json::object out;
  for (const auto& [name, value] : members)
    out[name] = *value;
  return out;
}

json::object build_operation(const OperationInfo& operation, json::object& named_schemas) {
  json::object out{{"operationId", operation.id}, {"tags", json::array{operation.tag}}, {"summary", operation.summary}};
  if (!operation.description.empty()) out["description"] = operation.description;
  out["parameters"] = build_parameters(operation, named_schemas);
  if (json::value body = build_request_body(operation, named_schemas); !body.is_null())
    out["requestBody"] = std::move(body);
  json::object responses;
  const std::set<unsigned> errors = error_statuses(operation);
  for (const auto& [status, name] : kErrorResponses)
    if (errors.contains(status))
      responses[std::to_string(status)] =
          make_component_ref("responses", status == 404 ? operation.not_found_response : name);
  if ((operation.features & kAcceptsDryRun) != 0 && std::ranges::count(operation.excluded_statuses, 204U) == 0)
    responses["204"] = make_component_ref("responses", "WouldBeAccepted");
  for (const ResponseSpec& success : operation.responses) {
    if (success.status != 0)
      responses[std::to_string(success.status)] = build_success_response(operation, success, named_schemas);
  }
  out["responses"] = sort_by_key(responses);
  for (const auto describe_schema : operation.referenced_codecs)
    if (describe_schema != nullptr) describe_schema().make_schema(named_schemas);
  if (operation.auth == AuthPolicy::none) out["security"] = json::array();
  if (operation.auth == AuthPolicy::allow_anonymous_read) out["security"] = json::parse(R"([{"bearer": []}, {}])");
  return out;
}

}  // namespace

json::object build_openapi_document(std::span<const OperationInfo* const> operations) {
  json::object document = json::parse(embedded::openapi_common.front().second).as_object();
  json::object paths;
  json::object named_schemas = document.at("components").at("schemas").as_object();
  for (const OperationInfo* const operation : operations) {
    std::string path(operation->path);
    // OpenAPI has no syntax for a parameter of several segments.
    if (const auto dots = path.find("...}"); dots != std::string::npos) path.erase(dots, 3);
    json::value& item = paths[path];
    if (!item.is_object()) item.emplace_object();
    item.get_object()[to_ascii_lower(to_string(operation->method))] = build_operation(*operation, named_schemas);
    item = sort_by_key(item.get_object());
  }
  document["paths"] = sort_by_key(paths);
  document.at("components").as_object()["schemas"] = sort_by_key(named_schemas);
  return document;
}

}  // namespace cc::contract
