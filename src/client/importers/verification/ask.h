// Sends the questions to both servers.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/importers/verification/finding.h"
#include "client/importers/verification/questions.h"

namespace cc::verification {

// For one thread.
struct NewServer {
  Send as_client;  // adds no credential
  Send as_user;    // with the login of the user who verifies
};

// The headers with which a client of Apollo signs a request. Thread-safe.
using Sign =
    std::function<Headers(const std::string& application, const std::string& secret, const std::string& target)>;

struct Answers {
  std::vector<Finding> findings{};  // in the order of the questions
  std::size_t contents = 0;         // questions for which the old server has content
  std::size_t keys = 0;             // in these contents
};

// `new_servers`: kConnections of them. `on_answer` is called by one thread at a time. Fails only if a server cannot be
// reached.
Result<Answers> ask(const Scope& scope, const Survey& survey, const std::vector<NewServer>& new_servers,
                    const Sign& sign, const std::function<void()>& on_answer);

}  // namespace cc::verification
