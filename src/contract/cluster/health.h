// Health checks. They need no login.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"

namespace cc::contract {

struct ReadinessRequest {
  std::optional<std::string> purpose{};  // "reads", the default, or "writes"
};
RecordDescriptor describe(TypeTag<ReadinessRequest>);

struct HealthCheck {
  std::string name, status, message;
};
RecordDescriptor describe(TypeTag<HealthCheck>);

struct HealthReport {
  std::string status;
  Revision revision = 0;
  std::vector<HealthCheck> checks;
};
RecordDescriptor describe(TypeTag<HealthReport>);

inline constexpr Operation<Empty, RawResponse> kLivenessProbe{
    {.path = "/livez",
     .id = "isAlive",
     .tag = "Node",
     .summary = "Check whether the process is running",
     .auth = AuthPolicy::none,
     .responses = {{{200,
                     "The process is running",
                     {},
                     {},
                     R"({"text/plain": {"schema": {"type": "string"}, "example": "ok\n"}})"}}},
     .excluded_statuses = {504}}};

inline constexpr Operation<ReadinessRequest, RawResponse> kReadinessProbe{
    {.path = "/readyz",
     .id = "isReady",
     .tag = "Node",
     .summary = "Check whether the node can serve reads, or accept changes",
     .auth = AuthPolicy::none,
     .responses = {{{200, "Ready", {}, {}, R"({"text/plain": {"schema": {"type": "string"}, "example": "ok\n"}})"},
                    {503,
                     "Not ready: send requests to another node",
                     "Retry-After",
                     {},
                     R"({"text/plain": {"schema": {"type": "string"}, "example": "the node is stopping\n"},
          "application/json": {"schema": {"$ref": "#/components/schemas/Error"},
          "example": {"error": {"code": "unavailable",
          "message": "the disk is full; whether the change was made is not known: repeat the request under the same request id"},
          "request_id": "01jgk3m2v4w5x6y7z8a9b0c1d2"}}})"}}},
     .excluded_statuses = {504}}};

inline constexpr Operation<Empty, HealthReport> kReadHealth{
    {.path = "/healthz",
     .id = "readHealth",
     .tag = "Node",
     .summary = "Show all health checks of the node",
     .auth = AuthPolicy::none,
     .responses =
         {{{200, "Reads are possible"},
           {503,
            "Reads are impossible",
            "Retry-After",
            {},
            R"({"application/json": {"schema": {"oneOf": [{"$ref": "#/components/schemas/Health"}, {"$ref": "#/components/schemas/Error"}]},
          "example": {"status": "failing", "revision": 42, "checks": [{"name": "reads",
          "status": "failing", "message": "the node is stopping"}]}}})"}}},
     .excluded_statuses = {504}}};

}  // namespace cc::contract
