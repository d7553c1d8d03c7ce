// A client of the Kubernetes API, for one namespace, with the service account of the pod.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "agent/kubernetes/resource.h"
#include "base/result.h"
#include "net/http/client/client.h"

namespace cc::agent {

// For a short series of requests. Make a new one for the next series: the kubelet renews the token and the CA file.
// When the server has not responded, all later requests fail immediately with that error. Blocking; not thread-safe.
class KubernetesClient {
 public:
  // Uses KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT, and the files token, ca.crt and namespace in
  // CONFIG_CENTER_SERVICE_ACCOUNT_FOLDER or at their usual place. Sends nothing. Empty `namespace_name`: that of the
  // pod.
  static Result<KubernetesClient> in_cluster(std::string namespace_name = {});

  // The user name of the service account: "system:serviceaccount:NAMESPACE:NAME".
  const std::string& service_account() const { return service_account_; }

  // Returns not_found if the object does not exist. All requests return permission_denied with the missing RBAC rule.
  Result<boost::json::value> get(const ResourceRef& resource);
  // `object` needs no kind and no name. Returns the stored object, or already_exists.
  Result<boost::json::value> create(const ResourceRef& resource, boost::json::object object);
  // A JSON merge patch. Returns already_exists if it has a metadata.resourceVersion that is not the current one.
  Result<boost::json::value> patch(const ResourceRef& resource, const boost::json::value& merge_patch);
  Result<> remove(const ResourceRef& resource);  // succeeds if it does not exist
  // A list with `items`, from the cache of the server.
  Result<boost::json::value> list_pods(std::string_view label_selector);
  // An Event that `kubectl describe` shows for the workload. `live_object`: the workload as it was read.
  Result<> add_warning_event(const ResourceRef& workload, const boost::json::value& live_object,
                             std::string_view reason, std::string_view message);

 private:
  KubernetesClient(http::Client client, std::string namespace_name, std::string account);
  std::string collection_path(const ResourceRef& resource) const;
  Result<boost::json::value> send(std::string_view verb, const ResourceRef& resource,
                                  const http::ClientRequest& request);

  http::Client client_;
  std::string namespace_, service_account_;
  std::optional<Error> connection_error_;
};

// The member at this path of names, or null.
const boost::json::value* find_nested(const boost::json::value& object, std::initializer_list<std::string_view> path);
// The same for a string; empty if there is none.
std::string nested_string(const boost::json::value& object, std::initializer_list<std::string_view> path);
std::int64_t nested_int(const boost::json::value& object, std::initializer_list<std::string_view> path);  // or 0
bool nested_bool(const boost::json::value& object, std::initializer_list<std::string_view> path);
std::span<const boost::json::value> nested_array(const boost::json::value& object,
                                                 std::initializer_list<std::string_view> path);

}  // namespace cc::agent
