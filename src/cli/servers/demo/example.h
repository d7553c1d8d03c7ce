// The example in examples/petclinic, whose README describes the format.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace cc::cli::demo {

inline constexpr const char* kDemoUser = "admin";

struct DemoInstance {
  std::string name, environment, access_key;
  std::map<std::string, std::string>
      refusal_reason_by_substring;  // a text in a config → the reason for which it refuses that config
};

struct DemoData {
  std::string demo_user_token, reviewer, reviewer_token;
  std::vector<DemoInstance> instances;
};

// Loads it into the new node at `url`. `password` is that of kDemoUser, and becomes that of the other users.
Result<DemoData> seed_demo_data(const std::string& url, const std::string& password);

}  // namespace cc::cli::demo
