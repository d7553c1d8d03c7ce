// Recognises clients that repeat a blocking query for a directory after it was answered with a higher index.
//
// A query for a directory ends at every change in its environment. Most clients then send the index of the response.
// Micronaut sends the highest ModifyIndex of the keys, which stays the same: it would be answered at once, for ever.
#pragma once

#include <cstddef>
#include <unordered_set>

#include "net/http/message/request_response.h"

namespace cc::api::consul {

// Not thread-safe. A query that is unknown to a thread or a node, or was forgotten, costs its client one more request.
class ServedQueryTracker {
 public:
  // Equal for requests with the same address, credential, instance and target.
  using QueryId = std::size_t;
  static QueryId compute_id(const http::Request& request);

  void add(QueryId query_id);
  bool contains(QueryId query_id) const { return query_ids_.contains(query_id); }

 private:
  std::unordered_set<QueryId> query_ids_;
};

}  // namespace cc::api::consul
