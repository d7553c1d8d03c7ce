#include "contract/cluster/projections.h"

#include <chrono>

namespace cc::contract {
namespace {

const Type& lag_in_seconds_type() {
  using std::chrono::milliseconds;
  using Seconds = std::chrono::duration<double>;
  return converted<milliseconds, double, [](milliseconds lag) { return Seconds(lag).count(); },
                   [](double count) {
                     return Result<milliseconds>(std::chrono::round<milliseconds>(Seconds(count)));
                   }>();
}

}  // namespace

Record describe(Of<ProjectionStatus::Endpoint> of) {
  using T = ProjectionStatus::Endpoint;
  return record(of, {}, member<&T::address>("address"),
                member<&T::role>("role", "Empty if the server does not respond")
                    .schema(R"({"enum": ["primary", "replica", ""]})"),
                member<&T::revision>("revision"), member<&T::error>("trouble").if_set());
}

Record describe(Of<ProjectionStatus::Connections> of) {
  using T = ProjectionStatus::Connections;
  return record(of, {}, member<&T::open>("open"), member<&T::in_use>("in_use"));
}

Record describe(Of<ProjectionStatus> of) {
  using T = ProjectionStatus;
  return record(
      of,
      {.name = "Projection",
       .description = "The state of a copy outside the nodes",
       .example = R"({"revision": 42, "lag_revisions": 0, "lag_seconds": 0.0, "writing": true,
          "endpoints": [{"address": "10.0.0.11:5432", "role": "primary",
          "revision": 42}, {"address": "10.0.0.12:5432", "role": "replica",
          "revision": 42}, {"address": "10.0.0.13:5432", "role": "", "revision": 41,
          "trouble": "PostgreSQL at 10.0.0.13:5432: could not connect to server"}], "batches": 17,
          "errors": 0, "connects": 3, "went_back": 0, "connections": {"open": 3, "in_use": 0}})"},
      member<&T::revision>("revision", "The copy contains everything up to this revision"),
      member<&T::lag_revisions>("lag_revisions", "The number of this node's revisions that the copy lacks"),
      member<&T::lag>("lag_seconds", "The age of the oldest change that the copy lacks")
          .as(lag_in_seconds_type())
          .schema(R"({"minimum": 0})"),
      member<&T::writing>("writing", "Whether this node writes the copy, as the leader does"),
      member<&T::endpoints>("endpoints", "The servers, as seen by this node"),
      member<&T::batches>(
          "batches", "The number of batches written since this node started; the following counters also start then"),
      member<&T::errors>("errors"), member<&T::connects>("connects"),
      member<&T::went_back>("went_back", "How often the copy was found to have lost data"),
      member<&T::connections>("connections"),
      member<&T::error>("trouble", "Why the copy is not progressing; absent if it is").if_set());
}

Record describe(Of<ArchivePosition> of) {
  using T = ArchivePosition;
  return record(of, {.name = "FeedPosition"}, member<&T::release>("release"), member<&T::audit>("audit"));
}

Record describe(Of<VerificationRequest> of) {
  using T = ArchivePosition;
  static const Record kInQuery = record(
      Of<T>(), {}, in_query<&T::release>("release", "Continue after this release", "0").schema(R"({"default": 0})"),
      in_query<&T::audit>("audit", "Continue after this audit record", "0").schema(R"({"default": 0})"));
  return record(of, {}, flat<&VerificationRequest::after>(kInQuery));
}

Record describe(Of<ComparedRows> of) {
  using T = ComparedRows;
  return record(of, {}, member<&T::releases>("releases"), member<&T::audit_records>("audit_records"));
}

Record describe(Of<VerifiedPart> of) {
  using T = VerifiedPart;
  return record(of,
                {.name = "Verified",
                 .example = R"({"until": {"release": 120, "audit": 917}, "archive": {"release": 120, "audit": 917},
          "compared": {"releases": 120, "audit_records": 917}, "differences": [], "all": true})"},
                member<&T::until>("until"), member<&T::archive>("archive"), member<&T::compared>("compared"),
                member<&T::differences>("differences"),
                member<&T::all>("all", "true: everything was compared; otherwise continue with `until`"));
}

}  // namespace cc::contract
