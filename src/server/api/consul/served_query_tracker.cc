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

void ServedQueryTracker::add(QueryId query) {
  constexpr std::size_t kMaxEntries = 50'000;
  if (queries_.size() >= kMaxEntries) queries_.clear();
  queries_.insert(query);
}

}  // namespace cc::api::consul
