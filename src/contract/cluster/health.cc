#include "contract/cluster/health.h"

#include "contract/cluster/errors.h"

namespace cc::contract {
namespace {

Result<> check_readiness_request(const ReadinessRequest& request) {
  if (!request.purpose || request.purpose == "reads" || request.purpose == "writes") return {};
  return fail(errors::ReadinessPurposeUnknown{.value = *request.purpose});
}

}  // namespace

Record describe(Of<ReadinessRequest> of) {
  using T = ReadinessRequest;
  return checked_by<T, check_readiness_request>(record(
      of, {},
      in_query<&T::purpose>(
          "for", "reads (default); writes: the node must also have a leader, and neither may be stalled", R"("writes")")
          .schema(R"({"enum": ["reads", "writes"]})")));
}

Record describe(Of<HealthCheck> of) {
  using T = HealthCheck;
  return record(of, {}, member<&T::name>("name"), member<&T::status>("status").schema(R"({"enum": ["ok", "failing"]})"),
                member<&T::message>("message", "The meaning of the check, and the reason if it fails"));
}

Record describe(Of<HealthReport> of) {
  using T = HealthReport;
  return record(
      of, {.name = "Health", .example = R"({"status": "ok", "revision": 42, "checks": [{"name": "reads", "status": "ok",
          "message": "published configs are served from memory"}, {"name": "writes", "status": "ok",
          "message": "there is a leader, and changes are accepted"}, {"name": "freshness",
          "status": "ok", "message": "this node has the latest changes"}]})"},
      member<&T::status>("status",
                         "ok; degraded: reads are possible, but there is a problem; failing: reads are impossible")
          .schema(R"({"enum": ["ok", "degraded", "failing"]})"),
      member<&T::revision>("revision"), member<&T::checks>("checks"));
}

}  // namespace cc::contract
