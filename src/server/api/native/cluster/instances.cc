#include "server/service/cluster/instances.h"

#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"
#include "server/service/authorization.h"

namespace cc::api::native {
namespace {

json::object instance_json(const service::Context& context, const service::Instance& instance) {
  const view::PackedRelease* const newest = context.view.look_up(instance.key);
  return {{"key", instance.key},
          {"address", instance.address},
          {"client", printable(instance.client)},
          {"instance", printable(instance.name)},
          {"protocol", instance.protocol},
          {"version", instance.version},
          {"revision", instance.revision},
          {"gray", instance.gray},
          {"behind", newest != nullptr && view::revision_for(*newest, instance.who) > instance.revision},
          {"seen", format_time(instance.seen)}};
}

Task<Result<http::Response>> list_instances(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"key", "prefix", "limit", "cursor"}));
  CO_TRY(const PageRequest page, page_of(request));
  CO_TRYV(service::authorise_somewhere(context, call, Permission::read, "instances.list"));
  const auto key = request.query("key");
  if (key && request.query("prefix")) co_return fail(Code::invalid_argument, "give key or prefix, not both");
  const auto after = from_base64url(page.cursor);
  if (!after) co_return fail(Code::invalid_argument, "invalid cursor: give the \"next\" of the previous page");
  std::vector<service::Instance> found;
  if (context.instances != nullptr) {
    found = context.instances->list(key ? *key : request.query("prefix").value_or(""), !key, context.clock.wall(),
                                    {.after = *after, .limit = page.limit + 1, .reader = call.caller.get()});
  }
  const bool has_more = found.size() > page.limit;
  if (has_more) found.pop_back();
  json::array items;
  for (const service::Instance& each : found)
    items.push_back(instance_json(context, each));
  json::object out{{"items", std::move(items)}};
  if (has_more) out["next"] = to_base64url(service::position_of(found.back()));
  co_return json_response(200, out);
}

}  // namespace

void add_instance_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/instances", authenticated(context, list_instances));
}

}  // namespace cc::api::native
