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
#include "server/service/configs/configs.h"
#include "server/service/response_key.h"
#include "store/view/config_view.h"

namespace cc::api::consul {

struct TxnOperation {
  std::string verb, key, value;
  std::uint64_t flags = 0, index = 0;
};
// Parses up to 128 operations: [{"KV":{"Verb":"set","Key":…,"Value":…}},…].
Result<std::vector<TxnOperation>> parse_operations(std::string_view body);

// One entry of the response.
struct TxnResult {
  std::string key;
  std::shared_ptr<const std::string> value;  // shared with the release, not a copy; null: the JSON value null
  std::uint64_t flags = 0;
  // 0 for a missing key, and until the commit if it is `is_written_by_txn`.
  Revision create_index = 0, modify_index = 0;
  bool is_written_by_txn = false;  // by an operation of this transaction
  bool is_candidate = false;       // from a change in progress, which other clients may not get
  ReleasePtr release{};            // holds the value until it is revealed
  std::string etag{};              // of the release, unless it is `packed_release`
  // Instead of the key and the value: get-tree leaves unpacking to render_results_json().
  view::PackedReleasePtr packed_release{};

  std::string_view address() const { return packed_release ? packed_release->address() : std::string_view(key); }
};

struct TxnPlan {
  struct Failure {
    std::size_t operation_index;
    std::string message;
  };
  struct Denial {
    Permission permission;
    std::string target;  // a key or a prefix
  };
  std::optional<Denial> denial;               // the first operation that is not permitted, for the audit log
  bool has_secrets = false;                   // in the results
  std::vector<Failure> failures;              // if there is any, the transaction is rolled back
  std::vector<TxnResult> results;             // in order of the operations
  std::vector<service::ProposedEdit> writes;  // one entry for each changed config
  std::vector<view::WatchKey> read_set;       // the configs on which the plan depends, at the revision of the view
  std::uint64_t value_bytes = 0;              // of the values in the results
};

// Each operation sees the configs that ctx.instance gets, with the results of the previous operations. An operation
// that the caller may not do fails before it looks at a config. The values read have at most `max_value_bytes` in all.
// After the trees of a transaction have covered kMaxTreeKeysPerTxn configs, another get-tree or delete-tree fails.
inline constexpr std::size_t kMaxTreeKeysPerTxn = 10'000;
TxnPlan plan_transaction(const std::vector<TxnOperation>& operations, const view::ConfigView& view,
                         const service::RequestContext& ctx, std::uint64_t max_value_bytes);

// Renders {"Results":[{"KV":…}],"Errors":null}. May be called on any thread.
std::string render_results_json(const std::vector<TxnResult>& results);
// Returns the cache key for the output of render_results_json(). The transaction must be read-only.
service::ResponseCacheKey txn_response_cache_key(const std::vector<TxnOperation>& operations, const TxnPlan& plan,
                                                 const view::ConfigView& view);
std::string render_failures_json(const std::vector<TxnPlan::Failure>& failures);

}  // namespace cc::api::consul
