// Gray releases: content that some instances of a config get first (model/gray.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "documents/lint/problem.h"
#include "model/gray.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/expected_revision.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// Absent fields keep their current value.
struct GrayChange {
  ConfigAddress address;
  std::string name;
  std::optional<std::string> content{};  // required at the start
  std::optional<ConfigFormat> format{};  // absent: the format of the config
  std::optional<GrayRule> rule{};        // the rule without slots
  std::optional<std::uint32_t> share{};  // number of slots; absent at the start: all
  std::optional<std::string> comment{};
  std::optional<GraySteps> steps{};            // empty: no automatic steps
  std::string guard_token{};                   // with `steps`: for the requests to their guard
  std::optional<bool> paused{};                // true: pause the steps; false: continue them
  std::optional<ExpectedRevision> expected{};  // expected state of the gray release; 0: start it
  bool force = false;                          // see PublishRequest
  bool allow_empty = false;
};
// Checks the steps of the change, if it has any, and encrypts the address of their guard. `before`: the current steps
// of the gray release.
Result<> prepare_steps(const ServiceContext& services, const GraySteps& before, GrayChange& change);
// The number of slots that it will have after the change and its steps. `before`: without a name if it starts.
std::uint32_t final_share(const GrayChange& change, const GrayRelease& before);
// Sets all fields except the address, content and expected revision.
void to_proto(const GrayChange& change, log::PutGrayRelease& out);

struct GrayChangeResult {
  GrayRelease release{};
  bool created = false, replayed = false;
  std::vector<lint::Problem> warnings{};  // about the given content
};

// The gray releases of one change request with the same name change together, except for their contents. All functions
// for changes require the permission to publish all these configs. Content is checked with the rules for publishing.
// With RequestContext::dry_run the release is empty.
Task<Result<GrayChangeResult>> put_gray_release(ServiceContext& services, const RequestContext& ctx, GrayChange change);
// Publishes its content as the next release of the config and ends the gray release, in one commit.
Task<Result<PublishResult>> promote_gray_release(ServiceContext& services, const RequestContext& ctx,
                                                 const ConfigAddress& address, std::string name, std::string comment,
                                                 std::optional<ExpectedRevision> expected);
// Ends the gray release: its instances get the published release again. The result contains the revision of that
// release.
Task<Result<PublishResult>> abandon_gray_release(ServiceContext& services, const RequestContext& ctx,
                                                 const ConfigAddress& address, std::string name, std::string comment,
                                                 std::optional<ExpectedRevision> expected);

// Before an automatic step or promotion, runs the checks of a manual one with the current permissions of
// GrayRelease::steps_actor. Returns the schema revision for the command. Fails with permission_denied only if those
// permissions are gone.
Task<Result<Revision>> check_gray_step(ServiceContext& services, std::string address, std::string name);

// The gray releases of one config, or with `is_prefix` of all configs below `address` that the caller may read. For
// secret configs, checksums require the permission `reveal`; the addresses of health checks require the permission to
// publish.
Task<Result<std::vector<GrayRelease>>> list_gray_releases(ServiceContext& services, const RequestContext& ctx,
                                                          std::string address, bool is_prefix);

// A gray release for the console. Requires the permission to read drafts. "main": the published release, which requires
// the permission to read.
Result<ReleasePtr> read_gray_release(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                                     std::string_view name, Recipient recipient);

// Returns true if these configs have instances, but the gray release `name` selects none. Returns false if that is
// unknown: a node is slow or warming up, or the leader chooses the first instances.
Task<bool> selects_no_instance(ServiceContext& services, const RequestContext& ctx, std::vector<std::string> addresses,
                               std::string name);

}  // namespace cc::service
