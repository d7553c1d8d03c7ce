// The namespaces that Apollo's Open API changes. A caller's unreleased items are the draft of the config, unless that
// is another author's (see pending_items.h). A caller without any sees the published config.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/audit_action.h"
#include "model/types.h"
#include "server/api/apollo/items.h"
#include "server/api/apollo/pending_items.h"
#include "server/api/apollo/request.h"
#include "server/service/context.h"

namespace cc::api::apollo {

struct NamespaceAddress {
  std::string environment, application, cluster;
  NamespaceName name;
  // Set by resolve_namespace_address():
  bool cluster_exists = false;
  bool exists_in_application = false;  // the namespace is `application`, or is published in one of the clusters
  bool is_public = false;              // the shared application has it, as far as the caller may know

  // Apollo has each namespace of an application in each of its clusters.
  bool exists_implicitly() const { return cluster_exists && exists_in_application; }
};

// Maps an Apollo environment name to the environment with the same or the lowercased name; PRO also matches prod.
// Denies a caller who lacks `permission` for `application` (for all applications if it is empty). Fails with
// invalid_argument if there is no such environment.
Task<Result<std::string>> resolve_and_authorize_environment(service::ServiceContext& services,
                                                            const service::RequestContext& ctx, Permission permission,
                                                            AuditAction action, std::string environment_name,
                                                            std::string application);

// Returns the application that matches `app_id` case-insensitively if the caller has `permission` for it, and `app_id`
// otherwise.
std::string resolve_application(const service::ServiceContext& services, const service::RequestContext& ctx,
                                Permission permission, const std::string& environment, const std::string& app_id);

// All functions below require that resolve_and_authorize_environment() has accepted the caller.

// Returns `requested` with its cluster and its namespace, if any, in their stored spelling.
Task<Result<NamespaceAddress>> resolve_namespace_address(service::ServiceContext& services,
                                                         const service::RequestContext& ctx,
                                                         NamespaceAddress requested);

// The published config of the namespace in exactly this cluster, or null.
ReleasePtr find_published_release(const service::ServiceContext& services, const NamespaceAddress& address);
// Returns the release for service::Recipient::editor, but fails instead of masking it: the Open API cannot mark a mask.
Result<ReleasePtr> reveal_for_editing(service::ServiceContext& services, const service::RequestContext& ctx,
                                      ReleasePtr release);

// Returns the address of the namespace's published config, or else of one with a draft, or else for a new config.
Task<Result<ConfigAddress>> resolve_config_address(service::ServiceContext& services,
                                                   const service::RequestContext& ctx, const NamespaceAddress& address);

struct NamespaceDraft {
  ConfigAddress config_address;
  NamespaceContent content;
  Revision draft_revision = 0;  // 0 if there is no draft
  ReleaseNumber base_release = 0;
  std::string author;
  Timestamp modified_at{};
  std::optional<PendingItems> pending{};  // set if changes of items go there, and not into the draft
};
// Fails with permission_denied if the config is secret and the caller may not see it.
Task<Result<NamespaceDraft>> read_namespace_draft(service::ServiceContext& services, const service::RequestContext& ctx,
                                                  const NamespaceAddress& address);

// Saves the change without releasing it. Concurrent changes of other items are kept. Fails with invalid_argument
// for a cluster that does not exist, other than `default`.
Task<Result<>> save_item(service::ServiceContext& services, const service::RequestContext& ctx,
                         const NamespaceAddress& address, const ItemChange& change);

// Publishes the caller's unreleased items and returns the release number. Like Apollo, it always creates a release, so
// that rolling that release back cannot undo an earlier one. Fails with conflict if only another author has items.
Task<Result<ReleaseNumber>> publish_namespace(service::ServiceContext& services, const service::RequestContext& ctx,
                                              const NamespaceAddress& address, const ConfigAddress& config_address,
                                              std::string comment);

// Republishes the predecessor of the release at `revision`. Fails with conflict unless that release is its config's
// latest.
Task<Result<>> roll_back_release(service::ServiceContext& services, const service::RequestContext& ctx,
                                 std::string environment, Revision revision);

// Returns the namespaces that have a config or a draft in this cluster, or a config in another one, sorted by name.
Task<Result<std::vector<NamespaceAddress>>> list_cluster_namespaces(service::ServiceContext& services,
                                                                    const service::RequestContext& ctx,
                                                                    const NamespaceAddress& cluster_address);

}  // namespace cc::api::apollo
