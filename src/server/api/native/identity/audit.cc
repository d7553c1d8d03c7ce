#include "contract/identity/audit.h"

#include <memory>

#include "base/error_json.h"
#include "server/api/native/identity/errors.h"
#include "server/api/native/routes.h"
#include "server/service/cluster/audit_queries.h"

namespace cc::api::native {
namespace {

constexpr std::size_t kRecordsPerPiece = 500;  // chunk size of an export

std::string lines_of(const std::vector<AuditRecord>& records) {
  std::string lines;
  for (const AuditRecord& record : records)
    lines += json::serialize(contract::to_json(record)) + "\n";
  return lines;
}

struct Export {
  service::Context& context;
  service::Call call;
  AuditFilter filter;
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

Task<Result<http::Response>> export_all(service::Context& context, service::Call call, AuditFilter filter) {
  CO_TRY(auto page, co_await service::audit_records(context, call, filter, {.limit = kRecordsPerPiece, .cursor = {}}));
  auto all = std::make_shared<Export>(context, std::move(call), std::move(filter), std::move(page.value));
  http::Response response(200);
  mark_source(page.source, response);
  response.header("Content-Type", contract::kAuditExportType);
  response.stream([all](http::StreamWriter& writer) { return write_all(all, writer); });
  co_return response;
}

Task<Result<http::Response>> read_audit(service::Context& context, const service::Call& call,
                                        contract::AuditQuery query, http::Request& request) {
  if (request.method != http::Method::head && request.header("Accept").contains(contract::kAuditExportType)) {
    if (request.query("limit") || request.query("cursor")) co_return fail(errors::AuditExportWithPage{});
    co_return co_await export_all(context, call, std::move(query.filter));
  }
  CO_TRY(const auto found, co_await service::audit_records(context, call, std::move(query.filter), query.page));
  http::Response response = write_response(contract::kReadAudit, call, &found.value, {});
  mark_source(found.source, response);
  co_return response;
}

}  // namespace

void add_audit_routes(Routes& routes) {
  routes.serve(contract::kReadAudit, read_audit);
}

}  // namespace cc::api::native
