#include "base/text/text.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"
#include "server/service/authorization.h"
#include "server/service/cluster/backup_list.h"
#include "server/service/on_worker.h"

namespace cc::api::native {
namespace {

void add_time(json::object& out, std::string_view name, const std::optional<Wall>& time) {
  if (time) out[name] = format_time(*time);
}

json::object backup_json(const service::KnownBackup& backup) {
  json::object out{{"name", backup.name}, {"size", backup.bytes}};
  if (!backup.trouble.empty()) {
    out["outcome"] = "unreadable";
    out["trouble"] = backup.trouble;
    return out;
  }
  out["time"] = format_time(backup.time);
  out["revision"] = backup.revision;
  out["outcome"] = backup.verified ? "verified" : "not_verified";
  add_time(out, "verified", backup.verified);
  add_time(out, "restored", backup.restored);
  return out;
}

Task<Result<http::Response>> list_backups(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRYV(service::authorise(context, call, Permission::operate, "backup.list", "backups"));
  if (context.backups == nullptr) co_return fail(Code::not_found, "this node has no list of backups");
  // An object store can be as slow as a database.
  CO_TRY(const service::BackupReport report,
         co_await service::on_worker(context, call, service::Work::archive_query,
                                     [&](const Deadline&) { return context.backups->report(); }));
  json::array items;
  for (const service::KnownBackup& backup : report.backups)
    items.push_back(backup_json(backup));
  json::object out{{"where", report.where},
                   {"items", std::move(items)},
                   {"successes", report.successes},
                   {"failures", report.failures}};
  if (!report.schedule.empty()) out["schedule"] = report.schedule;
  add_time(out, "next", report.next);
  add_time(out, "last_attempt", report.last_attempt);
  co_return json_response(200, out);
}

}  // namespace

void add_backup_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/backups", authenticated(context, list_backups));
}

}  // namespace cc::api::native
