// Records and parameters that many operations have.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "contract/operation.h"
#include "model/page.h"
#include "model/types.h"

namespace cc::contract {

const Codec& get_codec(TypeTag<ConfigAddress>);  // "prod/shop/default/application.yaml"
const Codec& get_codec(TypeTag<ConfigFormat>);
const Codec& get_codec(TypeTag<std::chrono::milliseconds>);  // encoded as a number

// For flattened_member(): maps a ConfigAddress to the parameters {env}/{app}/{cluster}/{name...}.
const RecordDescriptor& address_path_descriptor();

struct ConfigAddressRequest {
  ConfigAddress address;
};
RecordDescriptor describe(TypeTag<ConfigAddressRequest>);

// Common parameters. `pointer` is the struct member that holds the value.
template <auto pointer>
auto environment_path_param() {
  return path_param<pointer>("env", "The environment", R"("prod")")
      .with_schema(R"({"minLength": 1, "maxLength": 128})");
}
template <auto pointer>
auto application_path_param() {
  return path_param<pointer>("app", "The application", R"("order-service")")
      .with_schema(R"({"minLength": 1, "maxLength": 128})");
}
template <auto pointer>
auto cluster_path_param() {
  return path_param<pointer>(
             "cluster", "The cluster: a variant of the configuration, for example of a site; default is the fallback",
             R"("default")")
      .with_schema(R"({"minLength": 1, "maxLength": 128})");
}
template <auto pointer>
auto environment_filter_param() {
  return query_param<pointer>("environment", "Only this environment", R"("prod")");
}
template <auto pointer>
auto application_filter_param() {
  return query_param<pointer>("application", "Only this application", R"("order-service")");
}
template <auto pointer>
auto comment_query_param() {
  return query_param<pointer>("comment", "The reason for the change, shown in the history", R"("raise pool size")")
      .with_schema(R"({"maxLength": 4096})");
}
template <auto pointer>
auto force_query_param() {
  return query_param<pointer>("force", "Make the change even if it overrides another change or has no effect", "false");
}

// Conditional request headers hold their raw values, and are omitted if empty.
template <auto pointer>
auto if_match_header() {
  return header_param<pointer>(
      "If-Match",
      "The expected revision, in quotation marks; 412 if the current one is different. * matches "
      "any revision, but not a missing object.",
      R"("\"42\"")");
}
struct Precondition {
  std::string if_match, if_none_match;
};
RecordDescriptor describe(TypeTag<Precondition>);
// Builds headers that require `expected_revision`. 0 requires that the object does not exist; nullopt requires nothing.
Precondition make_precondition(std::optional<Revision> expected_revision);

// The parameters that clients can send to an operation with kAcceptsConsistency. Empty ones are omitted.
struct ReadConsistency {
  std::string consistency, min_revision;
};
RecordDescriptor describe(TypeTag<ReadConsistency>);

// Describes ?limit= and ?cursor=. A list request is either a PageRequest or has one as its member `page`.
RecordDescriptor describe(TypeTag<PageRequest>);

// Returns the metadata for a page of `item` records. Its strings are never freed.
RecordDescriptor::Metadata make_page_metadata(const RecordDescriptor& item);

template <HasDescriptor T>
RecordDescriptor describe(TypeTag<Page<T>> tag) {
  return make_descriptor(tag, make_page_metadata(get_descriptor<T>()), member<&Page<T>::items>("items"),
                         member<&Page<T>::next_cursor>("next", "The cursor for the next page").omit_empty(),
                         ignored_member<&Page<T>::unscanned_count>(), ignored_member<&Page<T>::secrets_skipped>());
}

struct DeleteResponse {
  std::string name;
  Revision revision = 0;
};
RecordDescriptor describe(TypeTag<DeleteResponse>);

}  // namespace cc::contract
