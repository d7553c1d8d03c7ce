#include <memory>

#include "base/error_json.h"
#include "base/text/text.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"
#include "server/service/cluster/audit_queries.h"

namespace cc::api::native {
namespace {

constexpr std::string_view kNdjson = "application/x-ndjson";
constexpr std::size_t kRecordsPerPiece = 500;  // chunk size of an export

// Adds a JSON object that the state stores as text.
void add_object(json::object& to, std::string_view member, const std::string& text) {
  if (text.empty()) return;
  boost::system::error_code broken;
  json::value value = json::parse(text, broken);
  to[member] = broken ? json::value(json::string(text)) : std::move(value);
}

json::object record_json(const AuditRecord& record) {
  json::object out{{"id", record.id},           {"time", format_time(record.time)}, {"actor", record.actor},
                   {"address", record.address}, {"request_id", record.request_id},  {"action", record.action},
                   {"target", record.target},   {"outcome", record.outcome}};
  if (!record.message.empty()) out["message"] = record.message;
  add_object(out, "before", record.before);
  add_object(out, "after", record.after);
  if (record.count > 1) out["count"] = record.count;
  out["revision"] = record.revision;
  return out;
}

std::string lines_of(const std::vector<AuditRecord>& records) {
  std::string lines;
  for (const AuditRecord& record : records)
    lines += json::serialize(record_json(record)) + "\n";
  return lines;
}

struct Export {
  service::Context& context;
  service::Call call;
  state::AuditFilter filter;
  Page<AuditRecord> page;  // the next records to write
};

// The time limit of a request applies to each chunk. The caller's permissions may change during a long export.
Task<Result<Page<AuditRecord>>> next_records(Export& all) {
  CO_TRY(all.call.caller, all.call.session->caller(all.context.directory, all.context.clock.wall()));
  all.call.deadline = all.context.clock.now() + all.context.timeout;
  CO_TRY(auto found, co_await service::audit_records(all.context, all.call, all.filter,
                                                     {.limit = kRecordsPerPiece, .cursor = all.page.next}));
  co_return std::move(found.value);
}

// After the first chunk an error can only be reported as the last line, so that an incomplete list is not mistaken for
// a complete one.
Task<> write_all(std::shared_ptr<Export> all, http::StreamWriter& writer) {
  for (;;) {
    if (!all->page.items.empty() && !co_await writer.write(lines_of(all->page.items))) co_return;
    if (all->page.next.empty()) co_return;
    auto next = co_await next_records(*all);
    if (!next) {
      const json::object line{{"error", error_json(next.error())}};
      co_await writer.write(json::serialize(line) + "\n");
      co_return;
    }
    all->page = *std::move(next);
  }
}

Task<Result<http::Response>> export_all(service::Context& context, service::Call call, state::AuditFilter filter) {
  CO_TRY(auto page, co_await service::audit_records(context, call, filter, {.limit = kRecordsPerPiece, .cursor = {}}));
  auto all = std::make_shared<Export>(context, std::move(call), std::move(filter), std::move(page.value));
  http::Response response(200);
  mark_source(page.source, response);
  response.header("Content-Type", kNdjson);
  response.stream([all](http::StreamWriter& writer) { return write_all(all, writer); });
  co_return response;
}

Task<Result<http::Response>> list(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"actor", "action", "target", "outcome", "from", "to", "limit", "cursor"}));
  CO_TRY(const PageRequest page, page_of(request));
  state::AuditFilter filter{.actor = request.query("actor").value_or(""),
                            .action = request.query("action").value_or(""),
                            .target = request.query("target").value_or(""),
                            .outcome = request.query("outcome").value_or(""),
                            .from = {},
                            .to = {}};
  if (const auto from = request.query("from")) {
    CO_TRY(filter.from, parse_time(*from));
  }
  if (const auto to = request.query("to")) {
    CO_TRY(filter.to, parse_time(*to));
  }
  if (request.method != http::Method::head && request.header("Accept").contains(kNdjson)) {
    if (request.query("limit") || request.query("cursor")) {
      co_return fail(Code::invalid_argument, "an export as application/x-ndjson is whole: leave out limit and cursor");
    }
    co_return co_await export_all(context, std::move(call), std::move(filter));
  }
  CO_TRY(const auto found, co_await service::audit_records(context, call, std::move(filter), page));
  http::Response response = json_response(200, page_json(found.value, record_json));
  mark_source(found.source, response);
  co_return response;
}

}  // namespace

void add_audit_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/audit", authenticated(context, list));
}

}  // namespace cc::api::native
