// Sends mutated requests to a CheckedNode, which says what must hold. While fuzz_sequences explores the order of valid
// requests, this target explores the bytes of names, queries, headers and bodies.
//
// An input is a script of the steps in checked_node.h. generate_api_seeds.py creates most seeds from the examples in
// openapi.json, whose objects exist. A script that begins with the step "reset" runs on a new, empty node instead. Such
// seeds are the findings of fuzz_sequences.
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <thread>

#include "base/text/text.h"
#include "checked_node.h"
#include "cost_limit.h"
#include "require.h"

namespace {

using namespace cc;

// A few hundred inputs share a node, so a single input usually reproduces an error.
constexpr int kInputsPerNode = 256;

std::unique_ptr<fuzz::CheckedNode> make_node_with_examples() {
  auto node = std::make_unique<fuzz::CheckedNode>();
  for (const std::string_view step : {
           "admin PUT /v1/users/zhang\n\n"
           R"({"password_hash": "$2a$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy"})",
           "admin POST /v1/users/zhang/grants\n\n"
           R"({"role": "viewer", "environment": "prod"})",
           "admin PUT /v1/configs/prod/order-service/default/application.yaml\n\npool:\n  size: 1\n",
           "admin PUT /v1/configs/prod/order-service/default/application.yaml\n\npool:\n  size: 2\n",
           "admin PUT /v1/configs/prod/order-service/default/application.yaml\n\npool:\n  size: 3\n",
           "admin PUT /v1/drafts/prod/order-service/default/application.yaml\n\npool: {}\n",
           "admin PUT /v1/configs/prod/shop/default/a.txt\n\ntext",
       }) {
    const auto response = node->run(step);
    fuzz::require(response.status / 100 == 2, "an example is created: " + response.body);
  }
  return node;
}

struct SharedNode {
  // A node commits its last audit records as it stops. That needs thread-local objects, and exit() has already
  // destroyed those of the main thread.
  ~SharedNode() {
    std::jthread([this] { node.reset(); });
  }

  std::unique_ptr<fuzz::CheckedNode> node;
  int inputs = 0;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  thread_local SharedNode shared;  // exit() destroys it before all static objects, and before it cleans up OpenSSL
  if (shared.inputs++ % kInputsPerNode == 0) shared.node = make_node_with_examples();
  const auto steps = split({reinterpret_cast<const char*>(data), size}, fuzz::kStepSeparator);
  const auto own_node = !steps.empty() && steps.front() == "reset" ? std::make_unique<fuzz::CheckedNode>() : nullptr;
  const fuzz::CostLimit cost_limit(std::chrono::seconds(2));  // requests may hash passwords
  for (const std::string_view step : steps)
    (own_node ? own_node : shared.node)->run(step);
  return 0;
}
