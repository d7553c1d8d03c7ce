// Sends the questions to both servers.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "importers/verification/finding.h"
#include "importers/verification/probes.h"

namespace cc::verification {

// For one thread.
struct TargetConnection {
  RequestSender send_as_client;  // adds no credential
  RequestSender send_as_user;    // with the login of the user who verifies
};

// The headers with which a client of Apollo signs a request. Thread-safe.
using ApolloSigner =
    std::function<Headers(const std::string& application, const std::string& secret, const std::string& target)>;

struct ProbeResults {
  std::vector<Finding> findings{};  // in the order of the questions
  std::size_t content_count = 0;    // questions for which the old server has content
  std::size_t key_count = 0;        // in these contents
};

// `targets`: kConnections of them. `on_progress` is called by one thread at a time. Fails only if a server cannot be
// reached.
Result<ProbeResults> run_probes(const VerificationScope& scope, const ProbePlan& plan,
                                const std::vector<TargetConnection>& targets, const ApolloSigner& sign,
                                const std::function<void()>& on_progress);

}  // namespace cc::verification
