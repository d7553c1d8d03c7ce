// Waiting for changes of many configs.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "contract/configs/configs.h"

namespace cc::contract {

inline constexpr std::string_view kTimelineIdHeader = "X-Config-Timeline";
inline constexpr std::string_view kPurgedRevisionHeader = "X-Config-Forgotten";

// Has either an address or a prefix.
struct WatchItem {
  std::optional<std::string> address{}, prefix{};
  Revision revision = 0;
};
RecordDescriptor describe(TypeTag<WatchItem>);

struct WatchRequest {
  std::string wait_timeout{};
  std::vector<WatchItem> items{};
  Revision last_event_id = 0;
  std::optional<std::string> timeline{};
};
RecordDescriptor describe(TypeTag<WatchRequest>);

struct WatchResponse {
  Revision revision = 0;
  std::vector<WatchEvent> changes{};
};
RecordDescriptor describe(TypeTag<WatchResponse>);

inline constexpr Operation<WatchRequest, WatchResponse> kWatch{
    {.method = Method::post,
     .path = "/v1/watch",
     .id = "watch",
     .tag = "Watching",
     .summary = "Watch many configs for changes",
     .features = kAcceptsConsistency,
     .auth = AuthPolicy::allow_anonymous_read,
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses =
         {{{.status = 200,
            .description =
                "The changes that the client does not have. With Accept: text/event-stream: the latest release or "
                "deletion of each config in the order of revisions, first those that the client does not have, then "
                "new ones. Releases that were replaced before they could be sent are skipped.",
            .header_names = "X-Config-Timeline X-Config-Revision X-Config-Forgotten",
            .openapi_content = R"({"application/json": {"schema": {"$ref": "#/components/schemas/Changes"},
                         "example": {"revision": 42, "changes": [{"address": "prod/order-service/default/application.yaml",
                           "release": 3, "revision": 42, "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab",
                           "sha256": "c0b9dc8a9b2d8b9d3c0cd0b9d7d7a2c70f6d1f8a47ad6b9e2f27f8a8f0f2b0c3",
                           "format": "yaml", "secret": false, "size": 20, "deleted": false}]}},
                       "text/event-stream": {"schema": {"type": "string"},
                         "example": "id: 42\nevent: published\ndata: {\"address\": \"prod/shop/default/a.yaml\", …}\n\n"}})"}}},
     .referenced_codecs = {default_codec<WatchResponse>}}};

}  // namespace cc::contract
