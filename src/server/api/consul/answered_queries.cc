#include "server/api/consul/answered_queries.h"

#include <functional>
#include <string>

#include <fmt/format.h>

#include "server/api/consul/request.h"

namespace cc::api::consul {

AnsweredQueries::Id AnsweredQueries::id_of(const http::Request& request) {
  return std::hash<std::string>{}(fmt::format("{}\n{}\n{}\n{}", request.remote_address, authorization_of(request),
                                              request.header("X-Config-Instance"), request.target));
}

void AnsweredQueries::add(Id query) {
  constexpr std::size_t kMaxRemembered = 50'000;
  if (queries_.size() >= kMaxRemembered) queries_.clear();
  queries_.insert(query);
}

}  // namespace cc::api::consul
