// A client of the Kubernetes API, for one namespace, with the service account of the pod.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "base/result.h"
#include "client/agent/kubernetes/resource.h"
#include "net/http/client/client.h"

namespace cc::agent {

// For a short series of requests. Make a new one for the next series: the kubelet renews the token and the CA file.
// When the server has not responded, all later requests fail immediately with that error. Blocking; not thread-safe.
class KubernetesApi {
 public:
  // Uses KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT, and the files token, ca.crt and namespace in
  // CONFIG_CENTER_SERVICE_ACCOUNT_FOLDER or at their usual place. Sends nothing. Empty `namespace_name`: that of the
  // pod.
  static Result<KubernetesApi> of_pod(std::string namespace_name = {});

  // The user name of the service account: "system:serviceaccount:NAMESPACE:NAME".
  const std::string& account() const { return account_; }

  // Returns not_found if the object does not exist. All requests return permission_denied with the missing RBAC rule.
  Result<boost::json::value> get(const Resource& resource);
  // `object` needs no kind and no name. Returns the stored object, or already_exists.
  Result<boost::json::value> create(const Resource& resource, boost::json::object object);
  // A JSON merge patch. Returns already_exists if it has a metadata.resourceVersion that is not the current one.
  Result<boost::json::value> patch(const Resource& resource, const boost::json::value& changes);
  Result<> remove(const Resource& resource);  // succeeds if it does not exist
  // A list with `items`, from the cache of the server.
  Result<boost::json::value> list_pods(std::string_view label_selector);
  // An Event that `kubectl describe` shows for the workload. `live`: the workload as it was read.
  Result<> add_warning_event(const Resource& workload, const boost::json::value& live, std::string_view reason,
                             std::string_view message);

 private:
  KubernetesApi(http::Client client, std::string namespace_name, std::string account);
  std::string collection_of(const Resource& resource) const;
  Result<boost::json::value> send(std::string_view verb, const Resource& resource, const http::ClientRequest& request);

  http::Client client_;
  std::string namespace_, account_;
  std::optional<Error> no_response_;
};

// The member at this path of names, or null.
const boost::json::value* member_at(const boost::json::value& object, std::initializer_list<std::string_view> path);
// The same for a string; empty if there is none.
std::string text_at(const boost::json::value& object, std::initializer_list<std::string_view> path);
std::int64_t number_at(const boost::json::value& object, std::initializer_list<std::string_view> path);  // or 0
bool is_true_at(const boost::json::value& object, std::initializer_list<std::string_view> path);
std::span<const boost::json::value> items_at(const boost::json::value& object,
                                             std::initializer_list<std::string_view> path);

}  // namespace cc::agent
