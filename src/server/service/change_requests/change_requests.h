// Change requests: several configs of one environment that are reviewed, approved and published together. A change
// request has its own copy of the contents, so exactly the reviewed contents are published.
//
// Permissions, each for all configs of the request: reading requires `read_draft`; opening and changing requires
// `edit_draft`; approving, sending back and publishing requires `publish`. Contents of secret configs can only be
// approved by users who may see them. The environment defines the number of approvals and the freeze times:
// store/state/apply/change_rules.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/change_request.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/expected_revision.h"
#include "server/service/context.h"
#include "server/service/gray/gray.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// The wanted state of a config: new content, the content of a draft, its deletion, or what the change request has now.
struct WantedConfig {
  ConfigKey key;
  bool remove = false;
  bool keep = false;  // as it is in the change request, also if it is outdated
  std::string content{};
  std::optional<Format> format{};      // absent: the format of the config, otherwise by its name
  std::optional<bool> secret{};        // absent: unchanged
  std::optional<Revision> draft{};     // the revision of the draft with the content
  std::optional<Expected> expected{};  // expected state of the config
  bool may_be_empty = false;           // accepts blank content for a config that has content
};

struct ChangeRequestChange {
  std::uint64_t number = 0;  // 0: a new change request
  std::optional<std::string> title{}, description{};
  std::vector<WantedConfig> configs{};  // replace all contents; none: unchanged
  std::optional<Expected> expected{};   // expected state of the contents
};

struct ChangeRequestDone {
  std::uint64_t number = 0;
  bool repeated = false;  // the result of an earlier request with this ID
};

// not_found, as for a number that does not exist, unless the caller may read all its configs. The refusal is audited.
Result<> require_visible(Context& context, const Call& call, std::string_view action, const ChangeRequest& request);

// Contents are checked with the rules for publishing. conflict if a config has changed since its draft was created.
// Each change requests a new review; new contents remove the approvals. With Call::dry_run it only checks the change,
// and returns no number.
Task<Result<ChangeRequestDone>> put_change_request(Context& context, const Call& call, ChangeRequestChange change);

struct Review {
  std::string verdict;  // "comment", "approve", "send_back" or "withdraw"
  std::string text;
  std::string key;                     // the config of a comment; "": the whole change request
  std::uint32_t line = 0;              // line of the content, from 1; 0: the whole content
  std::optional<Revision> revision{};  // revision of the reviewed contents; required for an approval
};
Task<Result<ChangeRequestDone>> review_change_request(Context& context, const Call& call, std::uint64_t number,
                                                      Review review);

// A config in the form for a response: contents are masked if the caller may not see them.
struct ShownConfig {
  ProposedConfig config;
  Version published_version = 0;  // the current version; 0: not published
  std::string published_content, diff;
  bool outdated = false;  // the config was published since the request was made, so the request must be updated
  bool masked = false;
  std::optional<Format> published_format{};  // absent: not published
  bool published_secret = false;             // also of a deleted config, which stays secret when it is published again
};
struct ShownChangeRequest {
  ChangeRequest request;             // without contents
  std::uint32_t needed = 0;          // required number of approvals
  std::vector<ShownConfig> configs;  // only for a single change request
};
Task<Result<Page<ShownChangeRequest>>> list_change_requests(Context& context, const Call& call,
                                                            ChangeRequestFilter filter, PageRequest page);
// `contents`: also returns the changed configs.
Task<Result<ShownChangeRequest>> read_change_request(Context& context, const Call& call, std::uint64_t number,
                                                     bool contents);

// Publishes all contents in one commit, or none, with all checks of a normal publish.
struct ChangeRequestToPublish {
  std::uint64_t number = 0;
  std::string comment{};               // comment for the history; "": the title
  std::optional<Revision> revision{};  // revision of the contents that the user has seen
};
Task<Result<Change>> publish_change_request(Context& context, const Call& call, ChangeRequestToPublish wanted);
// Starts a gray release of this name for each config, with the contents of the change request, or changes these gray
// releases. The change request stays open; publishing it ends them. `gray`: without key, content and expected revision.
Task<Result<ChangeRequestDone>> start_gray_change_request(Context& context, const Call& call,
                                                          ChangeRequestToPublish wanted, GrayChange gray);

// Sets the time at which the leader publishes it for the caller, whose permissions are checked again at that time;
// nullopt: cancels this.
Task<Result<ChangeRequestDone>> schedule_change_request(Context& context, const Call& call, std::uint64_t number,
                                                        std::optional<Wall> at, std::optional<Revision> revision);
// Publishes a due change request. If that fails, the change request stays open and contains the reason. unavailable,
// timeout: the caller must retry.
Task<Result<>> publish_due_change_request(Context& context, state::DueChangeRequest due);

}  // namespace cc::service
