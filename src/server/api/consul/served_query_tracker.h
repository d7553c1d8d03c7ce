// Detects clients that repeat a blocking query for a directory after they received a higher index.
//
// Such a query returns on every change in its environment. Most clients then send the index from the response, but
// Micronaut sends the highest ModifyIndex of the keys. That stays the same, so it would poll in a tight loop forever.
#pragma once

#include <cstddef>
#include <unordered_set>

#include "net/http/message/request_response.h"

namespace cc::api::consul {

// Not thread-safe. If a query was evicted, or served by another thread or node, its client just makes one more request.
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
