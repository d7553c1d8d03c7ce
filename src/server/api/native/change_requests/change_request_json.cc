#include "server/api/native/change_requests/change_request_json.h"

#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/api/native/json_members.h"

namespace cc::api::native {
namespace {

// --- requests ---

Result<service::WantedConfig> wanted_config(const json::object& object) {
  for (const auto& member : object) {
    static const std::set<std::string_view> kKnown = {"key",      "content", "draft_revision", "format", "delete",
                                                      "if_match", "empty",   "secret",         "keep"};
    if (!kKnown.contains(member.key()))
      return fail(Code::invalid_argument, fmt::format("\"{}\" is not known", std::string_view(member.key())));
  }
  service::WantedConfig wanted;
  TRY(const std::string key, required_string(object, "key"));
  TRY(wanted.key, ConfigKey::parse(key));
  TRY(const auto remove, optional_bool(object, "delete"));
  wanted.remove = remove.value_or(false);
  TRY(const auto keep, optional_bool(object, "keep"));
  wanted.keep = keep.value_or(false);
  TRY(wanted.draft, optional_number(object, "draft_revision"));
  if (int{wanted.remove} + int{wanted.keep} + int{object.contains("content")} + int{wanted.draft.has_value()} != 1) {
    return fail(
        Code::invalid_argument,
        R"(give one of "content", "draft_revision", "delete": true and, if it is in the request, "keep": true)");
  }
  TRY(wanted.content, string_in(object, "content"));
  TRY(const std::string format, string_in(object, "format"));
  if (!format.empty()) {
    TRY(wanted.format, parse_format(format));
  }
  TRY(const auto revision, optional_number(object, "if_match"));
  if (revision) wanted.expected = service::Expected(*revision);
  TRY(wanted.secret, optional_bool(object, "secret"));
  TRY(const auto may_be_empty, optional_bool(object, "empty"));
  wanted.may_be_empty = may_be_empty.value_or(false);
  return wanted;
}

Result<std::vector<service::WantedConfig>> wanted_configs(const json::object& body) {
  std::vector<service::WantedConfig> all;
  const json::value* const configs = body.if_contains("configs");
  if (configs == nullptr) return all;
  if (!configs->is_array() || configs->get_array().empty())
    return fail(Code::invalid_argument,
                R"("configs" must be a list of {"key", "content"} or {"key", "draft_revision"})");
  for (const json::value& item : configs->get_array()) {
    const std::string which = fmt::format("configs[{}]", all.size());
    if (!item.is_object()) return fail(Code::invalid_argument, which + " must be an object");
    auto wanted = wanted_config(item.get_object());
    if (!wanted) return fail(std::move(wanted).error().with_context(which));
    all.push_back(*std::move(wanted));
  }
  return all;
}

// --- responses ---

json::object proposed_json(const ProposedConfig& config, bool closed) {
  json::object out{{"key", config.key.to_string()}, {"base_version", config.base_version}, {"author", config.author}};
  if (config.remove) {
    out["delete"] = true;
  } else {
    out["format"] = to_string(config.format);
  }
  if (config.secret) out["secret"] = *config.secret;
  if (config.hidden) out["masked"] = true;
  if (closed && config.version != 0) out["version"] = config.version;
  return out;
}

json::object shown_json(const service::ShownConfig& shown, bool closed) {
  json::object out = proposed_json(shown.config, closed);
  out["published_version"] = shown.published_version;
  if (closed) return out;
  out["outdated"] = shown.outdated;
  if (shown.published_format) out["published_format"] = to_string(*shown.published_format);
  out["published_secret"] = shown.published_secret;
  if (shown.masked) out["masked"] = true;
  out["content"] = shown.config.content;
  out["published_content"] = shown.published_content;
  out["diff"] = shown.diff;
  return out;
}

json::object event_json(const ReviewEvent& event) {
  json::object out{
      {"time", format_time(event.time)}, {"user", event.user}, {"what", event.what}, {"revision", event.revision}};
  if (!event.text.empty()) out["text"] = event.text;
  if (!event.key.empty()) out["key"] = event.key;
  if (event.line != 0) out["line"] = event.line;
  return out;
}

}  // namespace

Result<service::ChangeRequestChange> change_request_in(const json::object& body) {
  service::ChangeRequestChange change;
  TRY(change.title, optional_string(body, "title"));
  TRY(change.description, optional_string(body, "description"));
  TRY(change.configs, wanted_configs(body));
  return change;
}

json::object change_request_json(const service::ShownChangeRequest& shown) {
  const ChangeRequest& request = shown.request;
  json::object out{{"number", request.number},
                   {"environment", request.environment},
                   {"title", request.title},
                   {"description", request.description},
                   {"status", request.status},
                   {"author", request.author},
                   {"created", format_time(request.created)},
                   {"updated", format_time(request.updated)},
                   {"revision", request.revision},
                   {"authors", json::value_from(request.authors)},
                   {"approvals", json::value_from(request.approvals)},
                   {"approvals_needed", shown.needed}};
  if (!request.ignored_approvals.empty()) out["ignored_approvals"] = json::value_from(request.ignored_approvals);
  if (!request.gray.empty()) out["gray"] = json::value_from(request.gray);
  if (request.due) {
    out["publish_at"] = format_time(*request.due);
    out["scheduled_by"] = request.scheduled_by;
  }
  json::array configs;
  for (const ProposedConfig& config : request.configs)
    configs.push_back(proposed_json(config, request.is_closed()));
  out["configs"] = std::move(configs);
  return out;
}

json::object change_request_with_contents_json(const service::ShownChangeRequest& shown) {
  json::object out = change_request_json(shown);
  json::array configs, events;
  for (const service::ShownConfig& config : shown.configs)
    configs.push_back(shown_json(config, shown.request.is_closed()));
  for (const ReviewEvent& event : shown.request.events)
    events.push_back(event_json(event));
  out["configs"] = std::move(configs);
  out["events"] = std::move(events);
  return out;
}

}  // namespace cc::api::native
