// Loads the demo data from examples/petclinic, whose README describes the format.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace cc::cli::demo {

inline constexpr const char* kDemoUser = "admin";

struct DemoInstance {
  std::string name, environment, application, access_key;
  // The instance refuses configs that contain one of these substrings, and reports the mapped reason.
  std::map<std::string, std::string> refusal_reason_by_substring;
  std::uint32_t requests_per_second = 0;  // If it is 0, the instance does not report its work.
  // The instance accepts configs that contain one of these substrings, and then fails the mapped share of its requests.
  std::map<std::string, double> error_rate_by_substring;
};

struct DemoData {
  std::string demo_user_token, reviewer_name, reviewer_token;
  std::vector<DemoInstance> instances;
};

// Loads the example into the new node at `url`. `password` is kDemoUser's password; the other users get the same one.
Result<DemoData> seed_demo_data(const std::string& url, const std::string& password);

}  // namespace cc::cli::demo
