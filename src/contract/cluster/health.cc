#include "contract/cluster/health.h"

#include "contract/cluster/errors.h"

namespace cc::contract {
namespace {

Result<> validate_readiness_request(const ReadinessRequest& request) {
  if (!request.purpose || request.purpose == "reads" || request.purpose == "writes") return {};
  return fail(errors::ReadinessPurposeUnknown{.value = *request.purpose});
}

}  // namespace

RecordDescriptor describe(TypeTag<ReadinessRequest> tag) {
  using T = ReadinessRequest;
  return with_validator<T, validate_readiness_request>(make_descriptor(
      tag, {},
      query_param<&T::purpose>(
          "for", "reads (default); writes: the node must also have a leader, and neither may be stalled", R"("writes")")
          .with_schema(R"({"enum": ["reads", "writes"]})")));
}

RecordDescriptor describe(TypeTag<HealthCheck> tag) {
  using T = HealthCheck;
  return make_descriptor(tag, {}, member<&T::name>("name"),
                         member<&T::status>("status").with_schema(R"({"enum": ["ok", "failing"]})"),
                         member<&T::message>("message", "The meaning of the check, and the reason if it fails"));
}

RecordDescriptor describe(TypeTag<HealthReport> tag) {
  using T = HealthReport;
  return make_descriptor(
      tag,
      {.name = "Health", .example = R"({"status": "ok", "revision": 42, "checks": [{"name": "reads", "status": "ok",
          "message": "published configs are served from memory"}, {"name": "writes", "status": "ok",
          "message": "there is a leader, and changes are accepted"}, {"name": "freshness",
          "status": "ok", "message": "this node has the latest changes"}]})"},
      member<&T::status>("status",
                         "ok; degraded: reads are possible, but there is a problem; failing: reads are impossible")
          .with_schema(R"({"enum": ["ok", "degraded", "failing"]})"),
      member<&T::revision>("revision"), member<&T::checks>("checks"));
}

}  // namespace cc::contract
