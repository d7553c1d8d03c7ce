// Generates the OpenAPI 3.1 description of the HTTP API.
#pragma once

#include <span>

#include "contract/operation.h"

namespace cc::contract {

inline constexpr Operation<Empty, RawResponse> kReadOpenApi{
    {.path = "/openapi.json",
     .id = "readOpenApi",
     .tag = "Node",
     .summary = "This document",
     .auth = AuthPolicy::none,
     .responses = {{{.status = 200,
                     .description = "OpenAPI 3.1",
                     .openapi_content =
                         R"({"application/json": {"schema": {"type": "object"}, "example": {"openapi": "3.1.0"}}})"}}},
     .excluded_statuses = {504}}};

// Adds these operations, their records and their statuses to openapi_common.json, which has what all of them share.
// Paths and schemas are sorted, so that the result does not depend on the order of the operations.
json::object build_openapi_document(std::span<const OperationInfo* const> operations);

}  // namespace cc::contract
