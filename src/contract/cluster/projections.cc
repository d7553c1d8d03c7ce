#include "contract/cluster/projections.h"

#include <chrono>

namespace cc::contract {
namespace {

const Codec& lag_seconds_codec() {
  using std::chrono::milliseconds;
  using Seconds = std::chrono::duration<double>;
  return converting_codec<milliseconds, double, [](milliseconds lag) { return Seconds(lag).count(); },
                          [](double count) { return std::chrono::round<milliseconds>(Seconds(count)); }>();
}

}  // namespace

RecordDescriptor describe(TypeTag<ProjectionStatus::Endpoint> tag) {
  using T = ProjectionStatus::Endpoint;
  return make_descriptor(tag, {}, member<&T::address>("address"),
                         member<&T::role>("role", "Empty if the server does not respond")
                             .with_schema(R"({"enum": ["primary", "replica", ""]})"),
                         member<&T::revision>("revision"), member<&T::error>("error").omit_empty());
}

RecordDescriptor describe(TypeTag<ProjectionStatus::ConnectionCounts> tag) {
  using T = ProjectionStatus::ConnectionCounts;
  return make_descriptor(tag, {}, member<&T::open>("open"), member<&T::in_use>("in_use"));
}

RecordDescriptor describe(TypeTag<ProjectionStatus> tag) {
  using T = ProjectionStatus;
  return make_descriptor(
      tag,
      {.name = "Projection",
       .description = "The state of a copy outside the nodes",
       .example = R"({"revision": 42, "lag_revisions": 0, "lag_seconds": 0.0, "writing": true,
          "endpoints": [{"address": "10.0.0.11:5432", "role": "primary",
          "revision": 42}, {"address": "10.0.0.12:5432", "role": "replica",
          "revision": 42}, {"address": "10.0.0.13:5432", "role": "", "revision": 41,
          "error": "PostgreSQL at 10.0.0.13:5432: could not connect to server"}], "batches": 17,
          "errors": 0, "connects": 3, "rewinds": 0, "connections": {"open": 3, "in_use": 0}})"},
      member<&T::revision>("revision", "The copy contains everything up to this revision"),
      member<&T::lag_revisions>("lag_revisions", "The number of this node's revisions that the copy lacks"),
      member<&T::lag>("lag_seconds", "The age of the oldest change that the copy lacks")
          .with_codec(lag_seconds_codec())
          .with_schema(R"({"minimum": 0})"),
      member<&T::is_writer>("writing", "Whether this node writes the copy, as the leader does"),
      member<&T::endpoints>("endpoints", "The servers, as seen by this node"),
      member<&T::batch_count>(
          "batches", "The number of batches written since this node started; the following counters also start then"),
      member<&T::error_count>("errors"), member<&T::connect_count>("connects"),
      member<&T::rewind_count>("rewinds", "How often the copy was found to have lost data"),
      member<&T::connections>("connections"),
      member<&T::error>("error", "Why the copy is not progressing; absent if it is").omit_empty());
}

RecordDescriptor describe(TypeTag<ArchivePosition> tag) {
  using T = ArchivePosition;
  return make_descriptor(tag, {.name = "FeedPosition"}, member<&T::release_id>("release"),
                         member<&T::audit_id>("audit"));
}

RecordDescriptor describe(TypeTag<VerifyArchiveRequest> tag) {
  using T = ArchivePosition;
  static const RecordDescriptor kQueryParams = make_descriptor(
      TypeTag<T>(), {},
      query_param<&T::release_id>("release", "Continue after this release", "0").with_schema(R"({"default": 0})"),
      query_param<&T::audit_id>("audit", "Continue after this audit record", "0").with_schema(R"({"default": 0})"));
  return make_descriptor(tag, {}, flattened_member<&VerifyArchiveRequest::after>(kQueryParams));
}

RecordDescriptor describe(TypeTag<ArchiveRowCounts> tag) {
  using T = ArchiveRowCounts;
  return make_descriptor(tag, {}, member<&T::releases>("releases"), member<&T::audit_records>("audit_records"));
}

RecordDescriptor describe(TypeTag<VerifyArchiveResponse> tag) {
  using T = VerifyArchiveResponse;
  return make_descriptor(
      tag,
      {.name = "ArchiveVerification",
       .example = R"({"until": {"release": 120, "audit": 917}, "archive": {"release": 120, "audit": 917},
          "compared": {"releases": 120, "audit_records": 917}, "differences": [], "all": true})"},
      member<&T::verified_until>("until"), member<&T::archive_position>("archive"), member<&T::compared>("compared"),
      member<&T::mismatches>("differences"),
      member<&T::complete>("all", "true: everything was compared; otherwise continue with `until`"));
}

}  // namespace cc::contract
