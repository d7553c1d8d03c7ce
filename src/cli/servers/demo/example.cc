#include "cli/servers/demo/example.h"

#include <map>
#include <string_view>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "api_client/call.h"
#include "base/text/text.h"
#include "contract/identity/access_keys.h"
#include "contract/identity/login.h"
#include "contract/identity/users.h"
#include "embedded/petclinic.h"
#include "model/release_provenance.h"

namespace cc::cli::demo {
namespace {

std::string get_string(const boost::json::value& object, std::string_view name) {
  return std::string(object.at(name).as_string());
}

Result<std::string> read_example_file(std::string_view name) {
  for (const auto& [file_name, content] : embedded::petclinic)
    if (file_name == name) return std::string(content);
  return fail(Code::internal, fmt::format("the example has no file {}", name));
}

// Returns whether `text` contained `from`.
bool replace_first(std::string& text, std::string_view from, std::string_view to) {
  const std::size_t pos = text.find(from);
  if (pos != std::string::npos) text.replace(pos, from.size(), to);
  return pos != std::string::npos;
}

// Replaces each {"file", "replace"} in `value` by its text.
Result<> inline_files(boost::json::value& value) {
  if (boost::json::array* items = value.if_array()) {
    for (boost::json::value& item : *items)
      TRYV(inline_files(item));
  }
  boost::json::object* members = value.if_object();
  if (members == nullptr) return {};
  if (!members->contains("file")) {
    for (auto& member : *members)
      TRYV(inline_files(member.value()));
    return {};
  }
  TRY(std::string text, read_example_file(get_string(value, "file")));
  if (const boost::json::value* replace = members->if_contains("replace")) {
    for (const auto& member : replace->as_object()) {
      if (!replace_first(text, member.key(), member.value().as_string()))
        return fail(Code::internal, fmt::format("the example has no text {}", std::string(member.key())));
    }
  }
  value = text;
  return {};
}

// `last_change`: the last change that a step has returned.
http::ClientRequest build_example_request(const boost::json::object& step, const boost::json::value& last_change) {
  http::ClientRequest request;
  request.method = step.at("method").as_string();
  request.target = step.at("path").as_string();
  if (!last_change.is_null() &&
      replace_first(request.target, "{number}", boost::json::serialize(last_change.at("number"))))
    request.headers.emplace_back("If-Match", '"' + boost::json::serialize(last_change.at("revision")) + '"');
  if (const boost::json::value* query = step.if_contains("query")) {
    char separator = '?';
    for (const auto& member : query->as_object()) {
      request.target += fmt::format("{}{}={}", std::exchange(separator, '&'), std::string(member.key()),
                                    percent_encode(member.value().as_string()));
    }
  }
  if (const boost::json::value* body = step.if_contains("body")) {
    request.headers.emplace_back("Content-Type", body->is_string() ? "application/octet-stream" : "application/json");
    request.body = body->is_string() ? std::string(body->as_string()) : boost::json::serialize(*body);
  }
  return request;
}

struct UserLogin {
  std::string token;
  http::Client client;
};
using Logins = std::map<std::string, UserLogin>;  // by user

Result<> add_login(Logins& logins, const std::string& url, const std::string& name, const std::string& token) {
  TRY(http::Client connection, http::Client::create({.url = url, .bearer_token = token}));
  logins.emplace(name, UserLogin{token, std::move(connection)});
  return {};
}

Result<> log_in_as(Logins& logins, const std::string& url, const std::string& user, const std::string& password) {
  TRY(http::Client anonymous, http::Client::create({.url = url}));
  TRY(const auto login, api_client::call(anonymous, contract::kLogIn, {user, password}));
  return add_login(logins, url, user, login.token);
}

Result<> add_example_user(http::Client& admin, const boost::json::value& user, const std::string& password) {
  const std::string name = get_string(user, "name");
  TRYV(api_client::call(admin, contract::kPutUser,
                        {.name = name, .display_name = get_string(user, "display_name"), .password = password}));
  for (const Role role : {Role::publisher, Role::secrets})
    TRYV(api_client::call(admin, contract::kGrantRole, {.user = {name}, .grant = {.role = role, .scope = {}}}));
  return {};
}

// The access key needs its application, so it is created at its first step.
Result<> log_in_pipeline(Logins& logins, const std::string& url, const boost::json::value& pipeline) {
  const std::string name = get_string(pipeline, "name");
  if (logins.contains(name)) return {};
  TRY(const auto key, api_client::call(logins.at(kDemoUser).client, contract::kCreateAccessKey,
                                       {.application = get_string(pipeline, "application"),
                                        .description = "Pipeline of the demo",
                                        .role = Role::publisher,
                                        .name = name}));
  return add_login(logins, url, name, key.token);
}

std::string make_example_pipeline_header(const boost::json::value& pipeline, const boost::json::value& step) {
  const std::string repository = get_string(pipeline, "repository");
  return format_ci_pipeline_header(
      {.provenance = {.repository = repository,
                      .commit = get_string(step, "commit"),
                      .run_url = fmt::format("{}/actions/runs/{}", repository, step.at("run").as_int64())}});
}

Result<> send_steps(Logins& logins, const std::string& url, const boost::json::value& example) {
  boost::json::value last_change;
  for (const boost::json::value& step : example.at("steps").as_array()) {
    http::ClientRequest request = build_example_request(step.as_object(), last_change);
    if (step.as_object().contains("commit")) {
      TRYV(log_in_pipeline(logins, url, example.at("pipeline")));
      request.headers.emplace_back(kCiPipelineHeader, make_example_pipeline_header(example.at("pipeline"), step));
    }
    TRY(const http::ClientResponse response, logins.at(get_string(step, "by")).client.send(request));
    if (response.status >= 400) return fail(http::parse_response_error(response).with_context(request.target));
    if (boost::json::value body = boost::json::parse(response.body); body.as_object().contains("number"))
      last_change = std::move(body);
  }
  return {};
}

}  // namespace

Result<DemoData> seed_demo_data(const std::string& url, const std::string& password) {
  TRY(const std::string definition, read_example_file("example.json"));
  boost::json::value example = boost::json::parse(definition);
  TRYV(inline_files(example));

  Logins logins;
  TRYV(log_in_as(logins, url, kDemoUser, password));
  http::Client& admin = logins.at(kDemoUser).client;
  for (const boost::json::value& user : example.at("users").as_array()) {
    TRYV(add_example_user(admin, user, password));
    TRYV(log_in_as(logins, url, get_string(user, "name"), password));
  }
  TRYV(send_steps(logins, url, example));

  const std::string reviewer = get_string(example, "reviewer");
  DemoData loaded{.demo_user_token = logins.at(kDemoUser).token,
                  .reviewer_name = reviewer,
                  .reviewer_token = logins.at(reviewer).token,
                  .instances = {}};
  const auto refusal_reason_by_substring =
      boost::json::value_to<std::map<std::string, std::string>>(example.at("refuses"));
  const auto error_rates = boost::json::value_to<std::map<std::string, double>>(example.at("fails"));
  for (const boost::json::value& group : example.at("instances").as_array()) {
    const std::string application = get_string(group, "application"), environment = get_string(group, "environment");
    TRY(const auto key, api_client::call(admin, contract::kCreateAccessKey,
                                         {.application = application,
                                          .environment = environment,
                                          .description = "Instances of the demo",
                                          .name = fmt::format("{}-{}", application, environment)}));
    const boost::json::value* const rate = group.as_object().if_contains("requests_per_second");
    for (const boost::json::value& pod : group.at("pods").as_array()) {
      const std::string name =
          fmt::format("{}-{}-{}", application, get_string(group, "replica_set"), std::string(pod.as_string()));
      loaded.instances.push_back({name, environment, application, key.token, refusal_reason_by_substring,
                                  rate != nullptr ? rate->to_number<std::uint32_t>() : 0, error_rates});
    }
  }
  return loaded;
}

}  // namespace cc::cli::demo
