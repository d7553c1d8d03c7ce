// Compares what applications read from the old server and from this one.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "importers/migration/plan.h"
#include "importers/source.h"
#include "importers/target.h"
#include "importers/verification/finding.h"
#include "importers/verification/probe_runner.h"

namespace cc::verification {

struct VerificationResults {
  struct Request {
    std::string name, target_path;
  };
  std::vector<Finding> findings{};
  CoverageGaps limitations{};
  std::vector<Request> requests{};
  std::size_t content_count = 0, key_count = 0;  // totals in the old server's responses
};

// Both functions block, and change no config on either server. They fail if one cannot be reached, or if there is
// nothing to compare.
struct Verifier {
  const importers::Target& target;
  std::vector<TargetConnection> connections;  // see run_probes()
  ApolloSigner sign;
  // Adds the credentials of clients to the scope of an environment.
  std::function<Result<>(VerificationScope&)> add_credentials;
  bool allow_instance_registration = false;

  // `read_url` is the server that applications read from, if that is not the source.
  Result<VerificationResults> verify_import(const importers::ThirdPartySource& source,
                                            const std::string& read_url) const;
  // Each namespace of Nacos with configs must be in the plan, which must come from importers::apply_new_names().
  Result<VerificationResults> verify_plan(const importers::MigrationPlan& plan,
                                          const importers::SourceOptions& credentials) const;
};

}  // namespace cc::verification
