// Fuzzy watches of Nacos 3: a client learns which configs match a pattern, and when one is created or deleted.
//
// A client only learns of configs that it may read. If a push cannot be sent, or the credential has ended, the
// connection is closed: the client then watches again with the names that it knows, and gets the difference. It also
// does so every three minutes, and so notices changes of its permissions.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "net/grpc/server.h"
#include "server/api/nacos/grpc_reply.h"
#include "server/service/context.h"

namespace cc::api::nacos {

struct FuzzyWatchRequest {
  std::string pattern;                          // "namespace>>group>>dataId"
  std::vector<std::string> known_group_keys{};  // the configs that the client knows, as "dataId+group+namespace"
  bool is_initializing = false;                 // the client waits for the end of the first list
};

// The fuzzy watches of one client.
class FuzzyWatchSet {
 public:
  static constexpr std::size_t kMaxPatterns = 100, kMaxMatches = 10'000;

  // `services` and `peer` must outlive this object.
  FuzzyWatchSet(service::ServiceContext& services, grpc::Peer& peer) : services_(services), peer_(peer) {}

  struct LimitError {
    ErrorCode code;
    std::string message;
  };
  // Starts or replaces the watch of the pattern, and pushes the difference to the configs that the client knows. After
  // an error or an exceeded limit the pattern is not watched. `node_is_up_to_date` is false if this node may be behind.
  Task<Result<std::optional<LimitError>>> watch(const service::RequestContext& ctx, FuzzyWatchRequest request,
                                                bool node_is_up_to_date);
  void unwatch(const std::string& pattern) { watches_.erase(pattern); }

 private:
  class Watch;

  service::ServiceContext& services_;
  grpc::Peer& peer_;
  std::map<std::string, std::shared_ptr<Watch>> watches_;  // by pattern; posted handlers hold a weak reference
};

}  // namespace cc::api::nacos
