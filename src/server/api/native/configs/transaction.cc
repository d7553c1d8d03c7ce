#include "server/service/configs/transaction.h"

#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/api/native/handler.h"
#include "server/api/native/json_members.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

constexpr std::size_t kMostWrites = 1000;

Result<std::optional<service::Expected>> expected_member(const json::object& object) {
  const json::value* const value = object.if_contains("if_match");
  if (value == nullptr) return std::nullopt;
  boost::system::error_code wrong;
  const auto revision = value->to_number<Revision>(wrong);
  if (wrong) return fail(Code::invalid_argument, "\"if_match\" must be a revision, or 0 for a config that is new");
  return service::Expected(revision);
}

Result<service::Write> write_of(const json::object& object) {
  for (const auto& member : object) {
    static const std::set<std::string_view> kKnown = {"key",    "content",  "draft_revision", "format",
                                                      "delete", "if_match", "empty"};
    if (!kKnown.contains(member.key()))
      return fail(Code::invalid_argument, fmt::format("\"{}\" is not known", std::string_view(member.key())));
  }
  service::Write write;
  TRY(const std::string key, required_string(object, "key"));
  TRY(write.key, ConfigKey::parse(key));
  TRY(const auto remove, optional_bool(object, "delete"));
  write.remove = remove.value_or(false);
  TRY(write.draft, optional_number(object, "draft_revision"));
  if (int{write.remove} + int{object.contains("content")} + int{write.draft.has_value()} != 1) {
    return fail(Code::invalid_argument, "give one of \"content\", \"draft_revision\" and \"delete\": true");
  }
  if (write.draft && (object.contains("format") || object.contains("empty")))
    return fail(Code::invalid_argument, "with \"draft_revision\", content and format are the draft's");
  TRY(write.content, string_in(object, "content"));
  TRY(const std::string format, string_in(object, "format"));
  if (!format.empty()) {
    TRY(write.format, parse_format(format));
  }
  TRY(write.expected, expected_member(object));
  TRY(const auto may_be_empty, optional_bool(object, "empty"));
  write.may_be_empty = may_be_empty.value_or(false);
  return write;
}

Result<std::vector<service::Write>> writes_of(const json::object& body) {
  const json::value* const configs = body.if_contains("configs");
  if (configs == nullptr || !configs->is_array() || configs->get_array().empty())
    return fail(Code::invalid_argument, R"(give "configs": a list of {"key", "content"} or {"key", "draft_revision"})");
  const json::array& items = configs->get_array();
  if (items.size() > kMostWrites)
    return fail(Code::invalid_argument,
                fmt::format("a transaction can change at most {} configs; an import has no such limit", kMostWrites));
  std::vector<service::Write> writes;
  std::set<std::string> keys;
  for (const json::value& item : items) {
    const std::string which = fmt::format("configs[{}]", writes.size());
    if (!item.is_object()) return fail(Code::invalid_argument, which + " must be an object");
    auto write = write_of(item.get_object());
    if (!write) return fail(std::move(write).error().with_context(which));
    const std::string key = write->key.to_string();
    if (!keys.insert(key).second) return fail(Code::invalid_argument, fmt::format("{}: {} is there twice", which, key));
    writes.push_back(*std::move(write));
  }
  return writes;
}

Task<Result<http::Response>> write_all(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"comment", "dry_run"}));
  CO_TRYV(read_dry_run(request, call));
  CO_TRY(const json::object body,
         object_of(request, {"configs"}, {.bytes = context.limits.transfer, .values = 10 * kMostWrites}));
  CO_TRY(std::vector<service::Write> writes, writes_of(body));
  for (const service::Write& write : writes) {
    const bool may_see = call.caller->may(Permission::read, write.key.environment, write.key.application);
    const view::PackedRelease* const release = context.view.look_up(write.key.to_string());
    if (write.remove && may_see && (release == nullptr || release->deleted()))
      co_return fail(Code::not_found,
                     fmt::format("there is no {} to delete; nothing was changed", write.key.to_string()));
  }
  CO_TRY(
      const service::Change change,
      co_await service::write_configs(
          context, call, {.writes = std::move(writes), .comment = request.query("comment").value_or(""), .reads = {}}));
  co_return committed_answer(change);
}

}  // namespace

void add_transaction_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::post, "/v1/configs", authenticated(context, write_all));
}

}  // namespace cc::api::native
