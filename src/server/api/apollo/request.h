// Parses the requests of Apollo's clients.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/types.h"
#include "net/http/message/request_response.h"

namespace cc::api::apollo {

// A parsed namespace name, such as "application", "TEST.common" or "rules.yaml".
struct NamespaceName {
  static constexpr std::size_t kMaxCandidateConfigs = 5;

  std::string name;                                 // as sent by the client, without .properties
  bool is_text = false;                             // rules.yaml, x.json …: a single text. Otherwise keys
  std::vector<std::string> candidate_config_names;  // possible names of the config, in order of preference

  static NamespaceName parse(std::string_view name);
  void use_case_variant(std::string_view cased_name);  // may differ from `name` only in case
};

// One namespace of a long poll.
struct WatchedNamespace {
  NamespaceName name;
  Revision notification_id = 0;  // 0 if the client has none
  // ctrip-apollo starts with ID 0 instead of -1, and does not reread the namespace after the first response.
  bool client_ignores_first_response = false;
};
// Parses ?notifications=[{"namespaceName":"application","notificationId":-1}], or ?namespace=&notificationId= from old
// clients.
Result<std::vector<WatchedNamespace>> parse_watched_namespaces(const http::Request& request);

// "r127-5d41402a", or two such parts joined by '+' when the application's own and a shared config are merged. Either
// release may be null. Clients keep their content while the key is the same. The revision is not enough: after a
// deletion, another config with the same revision can take effect.
std::string make_release_key(const ReleasePtr& application_release, const ReleasePtr& shared_release);

// Returns the revisions in a release key of any form, in its order.
std::vector<Revision> parse_release_key(std::string_view release_key);

bool is_java_client(const http::Request& request);  // by its User-Agent

// Returns the latest revision that the reading client is known to have, or to have been notified of.
Revision client_known_revision(const http::Request& request);

// The request targets that the client may have signed: the target as sent; without the path of the meta server; with
// the path of a proxy; with the escapes of the path decoded. `base_path_segment_count`: the number of path segments
// that belong to the meta server's address.
std::vector<std::string> candidate_signed_uris(const http::Request& request, int base_path_segment_count);

}  // namespace cc::api::apollo
