#include "contract/openapi.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "embedded/openapi_common.h"

namespace cc::contract {
namespace {

// The shared response of each status, in openapi_common.json.
constexpr std::pair<unsigned, std::string_view> kErrorResponses[] = {
    {400, "Invalid"},       {401, "Unauthenticated"}, {403, "Denied"},   {404, "NotFound"},      {408, "Timeout"},
    {409, "AlreadyExists"}, {412, "Conflict"},        {413, "TooLarge"}, {414, "TargetTooLong"}, {422, "KeyUsed"},
    {429, "TooMany"},       {431, "HeaderTooLarge"},  {500, "Internal"}, {503, "Unavailable"},   {504, "LogTimeout"}};

json::object reference_to(std::string_view kind, std::string_view name) {
  return {{"$ref", fmt::format("#/components/{}/{}", kind, name)}};
}

json::array parameters_of(const OperationInfo& operation, json::object& named) {
  json::array all;
  for (const auto& [in, word] : {std::pair(Field::In::path, "path"), std::pair(Field::In::query, "query"),
                                 std::pair(Field::In::header, "header")}) {
    for (const auto& [field, value] : fields_in(in, operation.request(), nullptr)) {
      json::object parameter{{"name", field.name}, {"in", word}, {"description", field.description}};
      if (field.presence == Field::Presence::required) parameter["required"] = true;
      parameter["schema"] = field_schema(field, named);
      if (!field.example.empty()) parameter["example"] = json::parse(field.example);
      all.push_back(std::move(parameter));
    }
  }
  for (const auto& [accepted, name] :
       {std::pair(kConsistency, "consistency"), std::pair(kConsistency, "minRevision"),
        std::pair(kDryRun, "dryRunOfChange"), std::pair(kIdempotencyKey, "idempotencyKey"),
        std::pair(kEmergency, "emergency"), std::pair(kPipeline, "pipeline")}) {
    if ((operation.accepts & accepted) != 0) all.push_back(reference_to("parameters", name));
  }
  all.push_back(reference_to("parameters", "requestId"));
  return all;
}

json::object json_content(json::object schema, json::value example) {
  json::object media{{"schema", std::move(schema)}};
  if (!example.is_null()) media["example"] = std::move(example);
  return {{"application/json", std::move(media)}};
}

// Null if it has none.
json::value request_body_of(const OperationInfo& operation, json::object& named) {
  if (!operation.body.empty()) return json::parse(operation.body);
  if (!has_json_body(operation)) return nullptr;
  const Record& request = operation.request();
  const bool required = std::ranges::any_of(fields_in(Field::In::body, request, nullptr), [](const BoundField& each) {
    return each.field.presence == Field::Presence::required || each.field.presence == Field::Presence::or_null;
  });
  return json::object{{"required", required},
                      {"content", json_content(record_schema(request, named), record_example(request))}};
}

json::object success_response(const OperationInfo& operation, const Success& success, json::object& named) {
  json::object headers;
  std::string names = "X-Request-Id ";
  if ((operation.accepts & kIdempotencyKey) != 0) names += "X-Config-Repeated ";
  if ((operation.accepts & kEmergency) != 0) names += "X-Config-Abandoned ";
  if ((operation.accepts & kConsistency) != 0 || operation.if_behind == IfBehind::answer) names += "X-Config-Stale ";
  names += success.headers;
  for (const std::string_view name : split(trim(names), ' '))
    headers[name] = reference_to("headers", name);
  json::object response{{"description", success.description}, {"headers", std::move(headers)}};
  const auto type_of_body = success.response != nullptr ? success.response : operation.response;
  if (!success.content.empty()) {
    response["content"] = json::parse(success.content);
  } else if (type_of_body != nullptr && success.status != 204 && success.status != 304) {
    const Type& type = type_of_body();
    const json::value usual = type.example != nullptr ? type.example() : json::value();
    response["content"] =
        json_content(type.schema(named), success.example.empty() ? usual : json::parse(success.example));
  }
  return response;
}

std::set<unsigned> error_statuses_of(const OperationInfo& operation) {
  std::set<unsigned> statuses{400, 414, 431, 500, 503, 504};
  if (operation.login != Login::ignored) statuses.insert({401, 403, 429});
  if (!operation.body.empty() || has_json_body(operation)) statuses.insert({408, 413});
  if ((operation.accepts & kIdempotencyKey) != 0) statuses.insert(422);
  statuses.insert(operation.further_errors.begin(), operation.further_errors.end());
  for (const unsigned status : operation.never)
    statuses.erase(status);
  return statuses;
}

json::object sorted_by_name(const json::object& object) {
  std::map<std::string_view, const json::value*> members;
  for (const auto& member : object)
    members.emplace(member.key(), &member.value());
  json::object out;
  for (const auto& [name, value] : members)
    out[name] = *value;
  return out;
}

json::object operation_object(const OperationInfo& operation, json::object& named) {
  json::object out{{"operationId", operation.id}, {"tags", json::array{operation.tag}}, {"summary", operation.summary}};
  if (!operation.description.empty()) out["description"] = operation.description;
  out["parameters"] = parameters_of(operation, named);
  if (json::value body = request_body_of(operation, named); !body.is_null()) out["requestBody"] = std::move(body);
  json::object responses;
  const std::set<unsigned> errors = error_statuses_of(operation);
  for (const auto& [status, name] : kErrorResponses)
    if (errors.contains(status))
      responses[std::to_string(status)] = reference_to("responses", status == 404 ? operation.not_found : name);
  if ((operation.accepts & kDryRun) != 0 && std::ranges::count(operation.never, 204U) == 0)
    responses["204"] = reference_to("responses", "WouldBeAccepted");
  for (const Success& success : operation.successes) {
    if (success.status != 0) responses[std::to_string(success.status)] = success_response(operation, success, named);
  }
  out["responses"] = sorted_by_name(responses);
  for (const auto describe_schema : operation.schemas)
    if (describe_schema != nullptr) describe_schema().schema(named);
  if (operation.login == Login::ignored) out["security"] = json::array();
  if (operation.login == Login::unless_anonymous_read) out["security"] = json::parse(R"([{"bearer": []}, {}])");
  return out;
}

}  // namespace

json::object openapi_document(std::span<const OperationInfo* const> operations) {
  json::object document = json::parse(embedded::openapi_common.front().second).as_object();
  json::object paths;
  json::object named = document.at("components").at("schemas").as_object();
  for (const OperationInfo* const operation : operations) {
    std::string path(operation->path), method(to_string(operation->method));
    // OpenAPI has no syntax for a parameter of several segments.
    if (const auto dots = path.find("...}"); dots != std::string::npos) path.erase(dots, 3);
    std::ranges::transform(method, method.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    json::value& item = paths[path];
    if (!item.is_object()) item.emplace_object();
    item.get_object()[method] = operation_object(*operation, named);
    item = sorted_by_name(item.get_object());
  }
  document["paths"] = sorted_by_name(paths);
  document.at("components").as_object()["schemas"] = sorted_by_name(named);
  return document;
}

}  // namespace cc::contract
