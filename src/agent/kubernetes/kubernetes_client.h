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

// Create a client for each short series of requests, because the kubelet rotates the token and CA file. Once the server
// fails to respond, all later requests fail immediately with the same error. A request that RBAC denies fails with
// permission_denied, naming the missing rule. Requests block. Not thread-safe.
class KubernetesClient {
 public:
  // Creates a client without contacting the server. Reads KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT, and the
  // files token, ca.crt and namespace from CONFIG_CENTER_SERVICE_ACCOUNT_FOLDER or the standard directory. An empty
  // `namespace_name` selects the pod's namespace.
  static Result<KubernetesClient> in_cluster(std::string namespace_name = {});

  // The user name of the service account: "system:serviceaccount:NAMESPACE:NAME".
  const std::string& service_account() const { return service_account_; }

  // Fails with not_found if the object does not exist.
  Result<boost::json::value> get(const ResourceRef& resource);
  // Returns the stored object, or fails with already_exists. `object` may omit its kind and name.
  Result<boost::json::value> create(const ResourceRef& resource, boost::json::object object);
  // Applies a JSON merge patch (RFC 7396) and returns the updated object. Fails with already_exists if the patch has an
  // outdated metadata.resourceVersion.
  Result<boost::json::value> patch(const ResourceRef& resource, const boost::json::value& merge_patch);
  Result<> remove(const ResourceRef& resource);  // Succeeds if the object does not exist.
  // Returns a PodList from the API server's cache.
  Result<boost::json::value> list_pods(std::string_view label_selector);
  // Creates an Event that `kubectl describe` shows for the workload. `live_object` is the result of get(workload).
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

// Follows a path of member names. Returns a pointer into `object`, or null if a member is missing.
const boost::json::value* find_nested(const boost::json::value& object, std::initializer_list<std::string_view> path);
// Typed variants of find_nested(). They return an empty value, 0 or false if the member is missing or of another type.
std::string get_nested_string(const boost::json::value& object, std::initializer_list<std::string_view> path);
std::int64_t get_nested_int(const boost::json::value& object, std::initializer_list<std::string_view> path);
bool get_nested_bool(const boost::json::value& object, std::initializer_list<std::string_view> path);
std::span<const boost::json::value> get_nested_array(const boost::json::value& object,
                                                     std::initializer_list<std::string_view> path);

}  // namespace cc::agent
