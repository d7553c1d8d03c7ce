#include "server/api/consul/served_query_tracker.h"

#include <functional>
#include <string>

#include <fmt/format.h>

#include "server/api/consul/request.h"

namespace cc::api::consul {

ServedQueryTracker::QueryId ServedQueryTracker::compute_id(const http::Request& request) {
  return std::hash<std::string>{}(fmt::format("{}\n{}\n{}\n{}", request.remote_address, extract_authorization(request),
                                              request.header("X-Config-Instance"), request.target));
}

void ServedQueryTracker::add(QueryId query_id) {
  constexpr std::size_t kMaxEntries = 50'000;
  if (query_ids_.size() >= kMaxEntries) query_ids_.clear();
  query_ids_.insert(query_id);
}

}  // namespace cc::api::consul
