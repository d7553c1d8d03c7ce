// Fetches the records of an installation, with one list for each kind.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/clock.h"
#include "cli/access/record.h"
#include "net/http/client/client.h"

namespace cc::access_files {

// Sends a request, and fails with the server's error if the status is 400 or above.
using Transport = std::function<Result<http::ClientResponse>(http::ClientRequest)>;

struct Installation {
  // Each secret member is an empty object. Of access keys, it has the valid ones for workloads, except those that
  // administer or audit: a person creates these, and a pipeline must not prune its own.
  Records records{};
  std::set<std::string> users{};
  std::string shared_application{};
  std::string caller{};
  bool is_administrator = false;  // Otherwise the caller is an auditor.
};

// Reads with strong consistency. Fails with permission_denied unless the caller administers or audits everything,
// because lists silently omit the rest.
Result<Installation> fetch_installation(const Transport& transport, Timestamp now);

// Returns the last team, or "", of each deleted application that the audit log remembers.
Result<std::map<std::string, std::string>> fetch_deleted_applications(const Transport& transport);

}  // namespace cc::access_files
