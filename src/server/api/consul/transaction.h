// Parses PUT /v1/txn and applies its operations to the published configs.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/roles.h"
#include "model/types.h"
#include "server/identity/caller.h"
#include "server/service/answer_key.h"
#include "server/service/configs/transaction.h"
#include "store/view/config_view.h"

namespace cc::api::consul {

struct Operation {
  std::string verb, key, value;
  std::uint64_t flags = 0, index = 0;
};
// [{"KV":{"Verb":"set","Key":…,"Value":…}},…], at most 128.
Result<std::vector<Operation>> parse_operations(std::string_view body);

// One entry of the response.
struct Shown {
  std::string key;
  std::shared_ptr<const std::string> value;  // shared with the release, not a copy; null: the JSON value null
  std::uint64_t flags = 0;
  Revision created = 0, modified = 0;  // 0 for a missing key, and until the commit if it is `written`
  bool written = false;                // by an operation of this transaction
  bool secret = false;
  bool gray = false;         // from a gray release, which other clients may not get
  ReleasePtr release{};      // whose content is the value, until that is opened
  std::string etag{};        // of the release, unless it is `packed`
  view::PackedPtr packed{};  // instead of the key and the value: get-tree leaves unpacking to results_json()
};

struct Plan {
  struct Failure {
    std::size_t operation;
    std::string what;
  };
  struct Refusal {
    Permission permission;
    std::string target;  // a key or a prefix
  };
  std::optional<Refusal> refusal;      // the first operation that is not permitted, for the audit log
  bool has_secrets = false;            // in the results
  std::vector<Failure> failures;       // if there is any, the transaction is rolled back
  std::vector<Shown> results;          // in order of the operations
  std::vector<service::Write> writes;  // one entry for each changed config
  std::vector<view::Interest> reads;   // the configs on which the plan depends, at the revision of the view
  std::uint64_t bytes = 0;             // of the values in the results
};

// Each operation sees the configs that `who` gets, with the results of the previous operations. An operation that the
// caller may not do fails before it looks at a config. The values read have at most `max_bytes` in total. After the
// trees of a transaction have covered kMaxConfigsInTrees configs, another get-tree or delete-tree fails.
inline constexpr std::size_t kMaxConfigsInTrees = 10'000;
Plan plan(const std::vector<Operation>& operations, const view::View& view, const service::Call& call,
          std::uint64_t max_bytes, const InstanceIdentity& who = view::kSeesMain);

// {"Results":[{"KV":…}],"Errors":null}, or only the failures. Any thread.
std::string results_json(const std::vector<Shown>& results);
// Of results_json(), for a transaction that writes nothing.
service::AnswerKey results_key(const std::vector<Operation>& operations, const Plan& plan, const view::View& view);
std::string failures_json(const std::vector<Plan::Failure>& failures);

}  // namespace cc::api::consul
