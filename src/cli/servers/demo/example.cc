#include "cli/servers/demo/example.h"

#include <map>
#include <string_view>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "client/call.h"
#include "contract/identity/keys.h"
#include "contract/identity/login.h"
#include "contract/identity/users.h"
#include "embedded/petclinic.h"

namespace cc::cli::demo {
namespace {

std::string text_at(const boost::json::value& object, std::string_view name) {
  return std::string(object.at(name).as_string());
}

Result<std::string> example_file(std::string_view name) {
  for (const auto& [each, content] : embedded::petclinic)
    if (each == name) return std::string(content);
  return fail(Code::internal, fmt::format("the example has no file {}", name));
}

// Returns whether `text` contained `from`.
bool replace_first(std::string& text, std::string_view from, std::string_view to) {
  const std::size_t at = text.find(from);
  if (at != std::string::npos) text.replace(at, from.size(), to);
  return at != std::string::npos;
}

// Replaces each {"file", "replace"} in `value` by its text.
Result<> insert_files(boost::json::value& value) {
  if (boost::json::array* items = value.if_array()) {
    for (boost::json::value& item : *items)
      TRYV(insert_files(item));
  }
  boost::json::object* members = value.if_object();
  if (members == nullptr) return {};
  if (!members->contains("file")) {
    for (auto& member : *members)
      TRYV(insert_files(member.value()));
    return {};
  }
  TRY(std::string text, example_file(text_at(value, "file")));
  if (const boost::json::value* replace = members->if_contains("replace")) {
    for (const auto& each : replace->as_object()) {
      if (!replace_first(text, each.key(), each.value().as_string()))
        return fail(Code::internal, fmt::format("the example has no text {}", std::string(each.key())));
    }
  }
  value = text;
  return {};
}

// `opened`: the last change request that a step has returned.
http::ClientRequest request_of_step(const boost::json::object& step, const boost::json::value& opened) {
  http::ClientRequest request;
  request.method = step.at("method").as_string();
  request.target = step.at("path").as_string();
  if (!opened.is_null() && replace_first(request.target, "{number}", boost::json::serialize(opened.at("number"))))
    request.headers.emplace_back("If-Match", '"' + boost::json::serialize(opened.at("revision")) + '"');
  if (const boost::json::value* query = step.if_contains("query")) {
    char separator = '?';
    for (const auto& each : query->as_object()) {
      request.target += fmt::format("{}{}={}", std::exchange(separator, '&'), std::string(each.key()),
                                    percent_encode(each.value().as_string()));
    }
  }
  if (const boost::json::value* body = step.if_contains("body")) {
    request.headers.emplace_back("Content-Type", body->is_string() ? "application/octet-stream" : "application/json");
    request.body = body->is_string() ? std::string(body->as_string()) : boost::json::serialize(*body);
  }
  return request;
}

struct LoggedIn {
  std::string token;
  http::Client client;
};
using Logins = std::map<std::string, LoggedIn>;  // by user

Result<> log_in_as(Logins& logins, const std::string& url, const std::string& user, const std::string& password) {
  http::ClientOptions options;
  options.url = url;
  TRY(http::Client anonymous, http::Client::make(options));
  TRY(const auto login, client::call(anonymous, contract::kLogIn, {user, password}));
  options.bearer = login.token;
  TRY(http::Client connection, http::Client::make(options));
  logins.emplace(user, LoggedIn{login.token, std::move(connection)});
  return {};
}

Result<> add_example_user(http::Client& admin, const boost::json::value& user, const std::string& password) {
  const std::string name = text_at(user, "name");
  TRYV(client::call(admin, contract::kPutUser,
                    {.name = name, .display_name = text_at(user, "display_name"), .password = password}));
  for (const Role role : {Role::publisher, Role::secrets})
    TRYV(client::call(admin, contract::kGrantRole, {.user = {name}, .grant = {.role = role, .scope = {}}}));
  return {};
}

Result<> send_steps(Logins& logins, const boost::json::array& steps) {
  boost::json::value opened;
  for (const boost::json::value& step : steps) {
    const http::ClientRequest request = request_of_step(step.as_object(), opened);
    TRY(const http::ClientResponse response, logins.at(text_at(step, "by")).client.send(request));
    if (response.status >= 400) return fail(http::error_of(response).with_context(request.target));
    if (boost::json::value body = boost::json::parse(response.body); body.as_object().contains("number"))
      opened = std::move(body);
  }
  return {};
}

}  // namespace

Result<LoadedExample> load_example(const std::string& url, const std::string& password) {
  TRY(const std::string definition, example_file("example.json"));
  boost::json::value example = boost::json::parse(definition);
  TRYV(insert_files(example));

  Logins logins;
  TRYV(log_in_as(logins, url, kVisitor, password));
  http::Client& admin = logins.at(kVisitor).client;
  for (const boost::json::value& user : example.at("users").as_array()) {
    TRYV(add_example_user(admin, user, password));
    TRYV(log_in_as(logins, url, text_at(user, "name"), password));
  }
  TRYV(send_steps(logins, example.at("steps").as_array()));

  const std::string reviewer = text_at(example, "reviewer");
  LoadedExample loaded{.visitor_token = logins.at(kVisitor).token,
                       .reviewer = reviewer,
                       .reviewer_token = logins.at(reviewer).token,
                       .instances = {}};
  std::map<std::string, std::string> refuses;
  for (const auto& each : example.at("refuses").as_object())
    refuses.emplace(std::string(each.key()), std::string(each.value().as_string()));
  for (const boost::json::value& group : example.at("instances").as_array()) {
    const std::string application = text_at(group, "application"), environment = text_at(group, "environment");
    TRY(const auto key,
        client::call(admin, contract::kCreateKey,
                     {.application = application, .environment = environment, .description = "Instances of the demo"}));
    for (std::int64_t number = 1; number <= group.at("count").as_int64(); ++number) {
      loaded.instances.push_back(
          {fmt::format("{}-{}", text_at(group, "name"), number), environment, key.text, refuses});
    }
  }
  return loaded;
}

}  // namespace cc::cli::demo
