#include "agent/kubernetes/random_secret.h"

#include <utility>

#include <boost/json.hpp>

#include "base/crypto/crypto.h"

namespace cc::agent {
namespace {

namespace json = boost::json;

constexpr std::size_t kRandomValueBytes = 32;
constexpr int kMaxSecretAttempts = 5;

// Returns already_exists if the Secret was created or changed meanwhile.
Result<std::vector<std::string>> try_add_keys(KubernetesClient& client, const ResourceRef& secret,
                                              const std::vector<std::string>& keys,
                                              const std::map<std::string, std::string>& labels) {
  const auto live = client.get(secret);
  if (!live && live.error().code != Code::not_found) return fail(live.error());
  std::vector<std::string> added;
  json::object data, metadata;
  for (const std::string& key : keys) {
    if (data.contains(key) || (live && find_nested(*live, {"data", key}) != nullptr)) continue;
    data[key] = to_base64(to_hex(random_bytes(kRandomValueBytes)));
    added.push_back(key);
  }
  if (added.empty()) return added;
  if (live) {
    metadata["resourceVersion"] = get_nested_string(*live, {"metadata", "resourceVersion"});
  } else {
    metadata["labels"] = json::value_from(labels);
  }
  const json::object object{{"metadata", std::move(metadata)}, {"data", std::move(data)}};
  TRYV(live ? client.patch(secret, object) : client.create(secret, object));
  return added;
}

}  // namespace

Result<std::vector<std::string>> generate_missing_secret_values(KubernetesClient& client,
                                                                const std::string& secret_name,
                                                                const std::vector<std::string>& keys,
                                                                const std::map<std::string, std::string>& labels) {
  for (int attempt = 1;; ++attempt) {
    auto added = try_add_keys(client, {.kind = ResourceKind::secret, .name = secret_name}, keys, labels);
    if (added || added.error().code != Code::already_exists || attempt == kMaxSecretAttempts) return added;
  }
}

}  // namespace cc::agent
