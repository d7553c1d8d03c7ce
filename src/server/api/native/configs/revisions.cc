#include "server/service/configs/revisions.h"

#include <functional>
#include <utility>

#include "base/text/text.h"
#include "server/api/native/handler.h"
#include "server/api/native/long_poll.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/access/login.h"

namespace cc::api::native {
namespace {

Task<Result<http::Response>> get_revision(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRY(const Revision revision, parse_uint(request.captures.front(), "revision"));
  CO_TRY(const auto changes, co_await service::read_revision(context, call, revision));
  json::array items;
  for (const state::ConfigChange& change : changes) {
    json::object item = info_json(change.after);
    item["version_before"] = change.before;
    items.push_back(std::move(item));
  }
  co_return json_response(200, {{"revision", revision}, {"changes", std::move(items)}});
}

Task<Result<http::Response>> roll_back(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"comment", "force", "dry_run"}));
  CO_TRYV(read_dry_run(request, call));
  CO_TRY(const Revision revision, parse_uint(request.captures.front(), "revision"));
  CO_TRY(const auto force, flag_of(request, "force"));
  CO_TRY(const service::Change change,
         co_await service::roll_back_revision(
             context, call,
             {.revision = revision, .comment = request.query("comment").value_or(""), .force = force.value_or(false)}));
  co_return committed_answer(change);
}

// --- waiting for the next commit ---

struct AwaitedRevision {
  service::SessionPtr session;
  Revision after = 0;
  Mono until;
  service::ReadConsistency fresh;
};

Result<AwaitedRevision> revision_in_query(service::Context& context, const http::Request& request) {
  TRY(service::Call call, call_of(context, request));
  TRYV(only_query_of_read(request, {"after", "wait"}));
  TRYV(service::require_login(context, call, "revision.watch"));
  AwaitedRevision awaited{.session = std::move(call.session), .until = context.clock.now(), .fresh = {}};
  const auto after = request.query("after");
  if (after) {
    TRY(awaited.after, parse_uint(*after, "after"));
  }
  if (const auto wait = request.query("wait")) {
    if (!after) return fail(Code::invalid_argument, "wait needs after: the revision that you have, or 0");
    TRY(const auto patience, parse_wait(*wait));
    awaited.until += patience;
  }
  TRY(awaited.fresh, consistency_of(request));
  return awaited;
}

http::Response revision_answer(const service::Context& context, const http::Request& request,
                               const Result<Revision>& revision) {
  http::Response response = revision ? json_response(200, {{"revision", *revision}})
                                     : http::Response::error(revision.error(), request.request_id);
  mark_stale(context, response);
  return response;
}

// The frame of this coroutine is the memory cost of a waiting client.
Task<http::Response> wait_and_answer(service::Context& context, http::Request& request, service::SessionPtr session,
                                     Revision after, Mono until) {
  service::RevisionWatch watch(context, std::move(session), after);
  while (watch.must_wait(until))
    co_await watch.sleep();
  co_return revision_answer(context, request, watch.revision());
}

Task<http::Response> catch_up_with_revision(service::Context& context, http::Request& request,
                                            AwaitedRevision awaited) {
  const Mono deadline = context.clock.now() + context.timeout;
  if (auto fresh = co_await service::await_consistency(context, awaited.session, deadline, awaited.fresh); !fresh)
    co_return revision_answer(context, request, fail(std::move(fresh).error()));
  co_return co_await wait_and_answer(context, request, std::move(awaited.session), awaited.after, awaited.until);
}

Task<http::Response> watch_revisions(service::Context& context, http::Request& request) {
  auto awaited = revision_in_query(context, request);
  if (!awaited) return ready(http::Response::error(awaited.error(), request.request_id));
  request.begin_to_wait();
  if (awaited->fresh.asked()) return catch_up_with_revision(context, request, *std::move(awaited));
  return wait_and_answer(context, request, std::move(awaited->session), awaited->after, awaited->until);
}

}  // namespace

void add_revision_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/revisions", std::bind_front(watch_revisions, std::ref(context)));
  router.add(http::Method::get, "/v1/revisions/{revision}", authenticated(context, get_revision));
  router.add(http::Method::post, "/v1/revisions/{revision}/rollback", authenticated(context, roll_back));
}

}  // namespace cc::api::native
