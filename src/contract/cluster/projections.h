// The copies outside the nodes: the archive in PostgreSQL, and the edge copy in Redis.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "contract/common.h"
#include "model/projection_status.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<ProjectionStatus::Endpoint>);
RecordDescriptor describe(TypeTag<ProjectionStatus::ConnectionCounts>);
RecordDescriptor describe(TypeTag<ProjectionStatus>);

struct ArchivePosition {
  std::uint64_t release_id = 0, audit_id = 0;
};
RecordDescriptor describe(TypeTag<ArchivePosition>);

struct VerifyArchiveRequest {
  ArchivePosition after;
};
RecordDescriptor describe(TypeTag<VerifyArchiveRequest>);

struct ArchiveRowCounts {
  std::uint64_t releases = 0, audit_records = 0;
};
RecordDescriptor describe(TypeTag<ArchiveRowCounts>);

struct VerifyArchiveResponse {
  ArchivePosition verified_until, archive_position;
  ArchiveRowCounts compared;
  std::vector<std::string> mismatches;
  bool complete = false;
};
RecordDescriptor describe(TypeTag<VerifyArchiveResponse>);

inline constexpr Operation<Empty, ProjectionStatus> kReadArchiveStatus{
    {.path = "/v1/archive",
     .id = "readArchive",
     .tag = "Node",
     .summary = "Show the state of the archive",
     .features = kRejectsConsistency,
     .responses = {{{200, "The state as seen by this node"}}},
     .extra_statuses = {404},
     .excluded_statuses = {403, 504}}};

inline constexpr Operation<VerifyArchiveRequest, VerifyArchiveResponse> kVerifyArchive{
    {.path = "/v1/archive/verify",
     .id = "verifyArchive",
     .tag = "Node",
     .summary = "Compare a part of the node's data with the archive",
     .description = "Requires `operate`. Each request compares one part; continue with the end of the previous one.",
     .features = kRejectsConsistency,
     .responses = {{{200, "The compared data, and a description of each difference"}}},
     .extra_statuses = {404}}};

inline constexpr Operation<Empty, Empty> kRebuildArchive{
    {.method = Method::post,
     .path = "/v1/archive/rebuild",
     .id = "rebuildArchive",
     .tag = "Node",
     .summary = "Write all data of the nodes to the archive again",
     .description = "Requires `operate`. The leader does this; data that only the archive has is kept.",
     .responses = {{{202, "The leader will write the data"}}},
     .extra_statuses = {404, 408, 413}}};

inline constexpr Operation<Empty, ProjectionStatus> kReadEdgeCopyStatus{
    {.path = "/v1/edge",
     .id = "readEdge",
     .tag = "Node",
     .summary = "Show the state of the copy in Redis",
     .responses = {{{200,
                     "The state of the copy",
                     {},
                     R"({"revision": 42, "lag_revisions": 0, "lag_seconds": 0.0, "writing": true,
          "endpoints": [{"address": "10.0.0.21:6379", "role": "primary", "revision": 42}],
          "batches": 17, "errors": 0, "connects": 1, "rewinds": 0, "connections": {"open": 1,
          "in_use": 1}})"}}},
     .extra_statuses = {404},
     .excluded_statuses = {403}}};

}  // namespace cc::contract
