// Sends probes to the source and target servers and compares the responses.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "importers/verification/finding.h"
#include "importers/verification/probes.h"

namespace cc::verification {

// One thread's connection to config-center.
struct TargetConnection {
  RequestSender send_as_application;     // Adds no credential.
  RequestSender send_as_logged_in_user;  // Authenticates as the user running the verification.
};

// Returns the headers with which an Apollo client signs a request. Must be thread-safe.
using ApolloSigner =
    std::function<Headers(const std::string& application, const std::string& secret, const std::string& target)>;

struct ProbeResults {
  std::vector<Finding> findings{};         // In probe order.
  std::size_t compared_content_count = 0;  // Number of probes for which the source has content.
  std::size_t compared_key_count = 0;      // Total number of keys in that content.
};

// Runs the probes in parallel and blocks until they finish. `targets` must have importers::kMaxConcurrentRequests
// elements. `on_progress` is called after each probe, by one thread at a time. Fails only if a server is unreachable or
// keeps rate-limiting; other problems become findings.
Result<ProbeResults> run_probes(const VerificationScope& scope, const ProbePlan& plan,
                                const std::vector<TargetConnection>& targets, const ApolloSigner& sign,
                                const std::function<void()>& on_progress);

}  // namespace cc::verification
