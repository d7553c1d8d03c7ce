// Records and parameters that many operations have.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "contract/operation.h"
#include "model/page.h"
#include "model/types.h"

namespace cc::contract {

const Type& type_of(Of<ConfigKey>);  // "prod/shop/default/application.yaml"
const Type& type_of(Of<Format>);
const Type& type_of(Of<std::chrono::milliseconds>);  // their number

// For flat(): a ConfigKey as the parameters {env}/{app}/{cluster}/{name...}.
const Record& key_in_path();

// A request with only that.
struct OfConfig {
  ConfigKey key;
};
Record describe(Of<OfConfig>);

// Parameters, for the member that has them.
template <auto pointer>
auto environment_in_path() {
  return in_path<pointer>("env", "The environment", R"("prod")").schema(R"({"minLength": 1, "maxLength": 128})");
}
template <auto pointer>
auto application_in_path() {
  return in_path<pointer>("app", "The application", R"("order-service")")
      .schema(R"({"minLength": 1, "maxLength": 128})");
}
template <auto pointer>
auto cluster_in_path() {
  return in_path<pointer>("cluster",
                          "The cluster: a variant of the configuration, for example of a site; default is the fallback",
                          R"("default")")
      .schema(R"({"minLength": 1, "maxLength": 128})");
}
template <auto pointer>
auto environment_filter() {
  return in_query<pointer>("environment", "Only this environment", R"("prod")");
}
template <auto pointer>
auto application_filter() {
  return in_query<pointer>("application", "Only this application", R"("order-service")");
}
template <auto pointer>
auto comment_in_query() {
  return in_query<pointer>("comment", "The reason for the change, shown in the history", R"("raise pool size")")
      .schema(R"({"maxLength": 4096})");
}
template <auto pointer>
auto force_in_query() {
  return in_query<pointer>("force", "Make the change even if it overrides another change or has no effect", "false");
}

// The headers of a conditional change, as they are sent. Empty: not sent.
template <auto pointer>
auto if_match_header() {
  return in_header<pointer>("If-Match",
                            "The expected revision, in quotation marks; 412 if the current one is different. * matches "
                            "any revision, but not a missing object.",
                            R"("\"42\"")");
}
struct Precondition {
  std::string if_match, if_none_match;
};
Record describe(Of<Precondition>);
// The change requires this revision; 0: that the object does not exist; nullopt: nothing.
Precondition expecting(std::optional<Revision> revision);

// For clients: the parameters that kConsistency accepts. Empty: not sent.
struct ReadConsistency {
  std::string consistency, min_revision;
};
Record describe(Of<ReadConsistency>);

// ?limit= and ?cursor=. The request of a list is this, or has it as its member `page`.
Record describe(Of<PageRequest>);

// `item`: the table of the items. Returns texts that are never freed.
Record::About about_page(const Record& item);

template <Described T>
Record describe(Of<Page<T>> of) {
  return record(of, about_page(record_of<T>()), member<&Page<T>::items>("items"),
                member<&Page<T>::next>("next", "The cursor for the next page").if_set(), hidden<&Page<T>::remaining>(),
                hidden<&Page<T>::skips_secrets>());
}

// The result of a deletion.
struct Removed {
  std::string name;
  Revision revision = 0;
};
Record describe(Of<Removed>);

}  // namespace cc::contract
