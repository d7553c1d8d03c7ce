// Repeats the requests of instances with other mappings or clusters, to find out who would read something else.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "base/async/task.h"
#include "model/name_mappings.h"
#include "server/identity/caller.h"
#include "server/service/context.h"
#include "server/service/instances/instance_record.h"

namespace cc::service {

// An empty cluster that is about to be created or deleted.
struct ClusterChange {
  std::string environment, application, name;
  bool exists_afterwards = false;
};

// Resolves the names that instances send, as if `mappings` and `cluster_change` were in effect. It caches its results,
// so use it for one request only. The referenced objects must outlive it.
class ReadSimulator {
 public:
  ReadSimulator(ServiceContext& services, const RequestContext& ctx, const NameMappings& mappings,
                std::optional<ClusterChange> cluster_change = {});

  // Returns the address that the instance would receive, or "" if none.
  Task<std::string> resolve(const MergedInstance& instance);
  // Returns the cluster that a Spring client with a label would read in the environment, or "" if it would be refused.
  Task<std::string> resolve_label(const std::string& environment, const RequestedScopeNames& sent);
  // Returns false if the Consul API would refuse the data center that the client names.
  bool serves_datacenter(const RequestedScopeNames& sent) const;

 private:
  bool exists(const ConfigAddress& address) const;
  bool can_get(const MergedInstance& instance, const std::string& address);

  ServiceContext& services_;
  const RequestContext& ctx_;
  const NameMappings& mappings_;
  const std::optional<ClusterChange> cluster_change_;
  std::map<std::tuple<std::string, std::string, std::string>, bool> clusters_;  // whether each one is served
  std::map<std::string, identity::CallerPtr> callers_;
};

}  // namespace cc::service
