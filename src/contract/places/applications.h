// Applications and their clusters.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"
#include "contract/identity/dependent.h"

namespace cc::contract {

Record describe(Of<Application>);

struct ApplicationName {
  std::string name;
};
Record describe(Of<ApplicationName>);

// Absent members stay as they are.
struct ApplicationChange {
  std::string name;
  std::optional<std::string> team{}, description{};
  std::optional<std::vector<std::string>> readers{};
  std::optional<ConfigTeams> config_teams{};                    // other configs keep theirs; an empty team: none
  std::optional<std::map<std::string, bool>> anonymous_read{};  // by environment; others stay as they are
};
Record describe(Of<ApplicationChange>);

inline constexpr Operation<PageRequest, Page<Application>> kListApplications{
    {.path = "/v1/applications",
     .id = "listApplications",
     .tag = "Places",
     .summary = "List applications",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes = {{{200,
                     "The applications in which the caller may read at least one config, by name. A page can be "
                     "shorter than its limit."}}},
     .never = {403}}};

inline constexpr Operation<ApplicationName, Application> kReadApplication{{.path = "/v1/applications/{app}",
                                                                           .id = "readApplication",
                                                                           .tag = "Places",
                                                                           .summary = "Read an application",
                                                                           .accepts = kConsistency,
                                                                           .login = Login::unless_anonymous_read,
                                                                           .successes = {{{200, "The application"}}},
                                                                           .further_errors = {404}}};

inline constexpr Operation<ApplicationChange, Application> kPutApplication{
    {.method = Method::put,
     .path = "/v1/applications/{app}",
     .id = "putApplication",
     .tag = "Places",
     .summary = "Create or change an application",
     .accepts = kChange,
     .successes = {{{200, "The application was changed"}, {201, "The application was created"}}},
     .further_errors = {404, 409}}};

struct ApplicationToDelete {
  std::string name;
  bool with_configs = false;
  std::optional<Revision> previewed{};
};
Record describe(Of<ApplicationToDelete>);

struct ConfigInUse {
  std::string key;
  std::uint64_t instances = 0;
};
Record describe(Of<ConfigInUse>);

struct DeletedApplication {
  std::string name;
  Revision revision = 0;
  std::vector<Dependent> dependents{};
  std::vector<ConfigInUse> in_use{};
  bool may_have_more_instances = false;
};
Record describe(Of<DeletedApplication>);

inline constexpr Operation<ApplicationToDelete, DeletedApplication> kDeleteApplication{
    {.method = Method::delete_,
     .path = "/v1/applications/{app}",
     .id = "deleteApplication",
     .tag = "Places",
     .summary = "Delete an application",
     .description =
         "Also deletes its clusters, roles, access keys and subscriptions, in one revision. Its history is kept. A "
         "dry run with `with_configs` returns the preview, with status 200.",
     .accepts = kChange | kEmergency,
     .successes = {{{200, "What was deleted, or would be deleted"}}},
     .further_errors = {404, 412}}};

Record describe(Of<Cluster>);

struct ClusterFilter {
  std::string environment, application;  // empty: any
  PageRequest page{};
};
Record describe(Of<ClusterFilter>);

struct ClusterName {
  std::string environment, application, name;
};
Record describe(Of<ClusterName>);

struct ClusterChange {
  ClusterName cluster;
  std::optional<std::string> description{};
};
Record describe(Of<ClusterChange>);

struct RemovedCluster {
  std::string environment, application, cluster;
  Revision revision = 0;
};
Record describe(Of<RemovedCluster>);

inline constexpr Operation<ClusterFilter, Page<Cluster>> kListClusters{
    {.path = "/v1/clusters",
     .id = "listClusters",
     .tag = "Places",
     .summary = "List clusters",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes = {{{200, "The clusters that the caller may read"}}},
     .never = {403}}};

inline constexpr Operation<ClusterChange, Cluster> kPutCluster{
    {.method = Method::put,
     .path = "/v1/clusters/{env}/{app}/{cluster}",
     .id = "putCluster",
     .tag = "Places",
     .summary = "Create or change a cluster",
     .accepts = kChange,
     .successes = {{{200, "The cluster was changed"}, {201, "The cluster was created"}}},
     .further_errors = {404}}};

inline constexpr Operation<ClusterName, RemovedCluster> kDeleteCluster{{.method = Method::delete_,
                                                                        .path = "/v1/clusters/{env}/{app}/{cluster}",
                                                                        .id = "deleteCluster",
                                                                        .tag = "Places",
                                                                        .summary = "Delete a cluster without configs",
                                                                        .accepts = kChange,
                                                                        .successes = {{{200, "Deleted"}}},
                                                                        .further_errors = {404, 412}}};

}  // namespace cc::contract
