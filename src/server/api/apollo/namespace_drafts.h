// The namespaces that Apollo's Open API changes. The unreleased items of a namespace are the draft of its config, or
// the published config while there is no draft.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/audit_action.h"
#include "model/types.h"
#include "server/api/apollo/items.h"
#include "server/api/apollo/request.h"
#include "server/service/context.h"

namespace cc::api::apollo {

struct NamespaceAddress {
  std::string environment, application, cluster;
  NamespaceName name;
  // Set by resolve_namespace_address():
  bool cluster_exists = false;         // the cluster exists
  bool exists_in_application = false;  // the namespace is `application`, or is published in one of the clusters
  bool is_public = false;              // the shared application has it, as far as the caller may know

  // Apollo has each namespace of an application in each of its clusters.
  bool exists_implicitly() const { return cluster_exists && exists_in_application; }
};

// The environment that Apollo's name means: that of the same name, or in small letters; PRO is also prod. Refuses a
// caller who lacks `permission` for the application, or for all applications if it is empty. invalid_argument if there
// is no such environment.
Task<Result<std::string>> resolve_and_authorize_environment(service::ServiceContext& services,
                                                            const service::RequestContext& ctx, Permission permission,
                                                            AuditAction action, std::string environment_name,
                                                            std::string application);

// `app_id`, or the application that it means in other upper and lower case, if the caller has the permission for that.
std::string resolve_application(const service::ServiceContext& services, const service::RequestContext& ctx,
                                Permission permission, const std::string& environment, const std::string& app_id);

// All functions below require that resolve_and_authorize_environment() has accepted the caller.

// The address as its cluster and its namespace, if it has one, are spelled here.
Task<Result<NamespaceAddress>> resolve_namespace_address(service::ServiceContext& services,
                                                         const service::RequestContext& ctx,
                                                         NamespaceAddress requested);

// The published config of the namespace in exactly this cluster, with its encrypted values as published; or null.
ReleasePtr find_published_release(const service::ServiceContext& services, const NamespaceAddress& address);

// The config of the namespace: the published one, else one with a draft, else the name for a new one.
Task<Result<ConfigAddress>> resolve_config_address(service::ServiceContext& services,
                                                   const service::RequestContext& ctx, const NamespaceAddress& address);

struct NamespaceDraft {
  ConfigAddress config_address;
  NamespaceContent content;
  Revision draft_revision = 0;  // 0: there is none
  ReleaseNumber base_release = 0;
  std::string author;
  Timestamp modified_at{};
};
// permission_denied for a secret config that the caller may not see.
Task<Result<NamespaceDraft>> read_namespace_draft(service::ServiceContext& services, const service::RequestContext& ctx,
                                                  const NamespaceAddress& address);

// Saves the change as a draft. Concurrent changes of other items are kept.
Task<Result<>> save_item(service::ServiceContext& services, const service::RequestContext& ctx,
                         const NamespaceAddress& address, const ItemChange& change);

// Publishes the unreleased items, and returns the version. It always makes a new release, as Apollo does: a rollback of
// the returned release must not undo an earlier one.
Task<Result<ReleaseNumber>> publish_namespace(service::ServiceContext& services, const service::RequestContext& ctx,
                                              const NamespaceAddress& address, const ConfigAddress& config_address,
                                              std::string comment);

// Publishes the release before the one of this revision again. conflict unless it is the latest of its config.
Task<Result<>> roll_back_release(service::ServiceContext& services, const service::RequestContext& ctx,
                                 std::string environment, Revision revision);

// The namespaces that have a config or a draft in the cluster, or a config in another one; by name.
Task<Result<std::vector<NamespaceAddress>>> list_cluster_namespaces(service::ServiceContext& services,
                                                                    const service::RequestContext& ctx,
                                                                    const NamespaceAddress& cluster);

}  // namespace cc::api::apollo
