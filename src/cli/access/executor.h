// Sends a plan to the server.
#pragma once

#include <functional>
#include <vector>

#include "cli/access/requests.h"

namespace cc::access_files {

// `transport` and `plan` must outlive it. Errors name the file and the line of a change, and show no secret.
class Executor {
 public:
  Executor(const Transport& transport, const Plan& plan) : transport_(transport), plan_(plan) {}

  // Encodes all changes, and must be called first. Fails with invalid_argument if secrets are missing, except for a
  // preview, which does without the changes that need them.
  Result<> prepare(const Path& secrets_directory, const JsonFormatter& format_json, bool is_preview);

  // Has the server check the changes without making them, and returns its warnings. Requires an administrator.
  Result<std::vector<MessageArg>> rehearse() const;

  // Makes the changes, and calls `on_progress` after each. Stops at a failure, except that an application, environment
  // or team that is still in use does not keep the others from being deleted.
  Result<> execute(const std::function<void()>& on_progress) const;

 private:
  void report(std::size_t index, Error error, Problems& problems) const;

  const Transport& transport_;
  const Plan& plan_;
  std::vector<EncodedChange> encoded_;  // One for each change of the plan.
};

}  // namespace cc::access_files
