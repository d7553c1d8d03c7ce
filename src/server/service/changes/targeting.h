// Audiences that people set by hand, and what they mean for the instances that the nodes know.
#pragma once

#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/changes/changes.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// Returns an edit without content and format, which suffices to find the instances of the config.
Edit make_blank_edit(const ServiceContext& services, const ConfigAddress& address);

// Validates the targeting of `change`, which needs only its scope and the addresses of its edits if it has not started.
// Where steps are required, an audience that may widen must pass check_gray_reach(). Check permissions first.
Task<Result<log::Targeting>> prepare_targeting(ServiceContext& services, const RequestContext& ctx, Change change,
                                               contract::Targeting targeting);

// Requires the permission to read each config. Returns the errors of normalize_audience() and allocate_slots().
Task<Result<contract::AudiencePreview>> preview_audience(ServiceContext& services, const RequestContext& ctx,
                                                         contract::PreviewAudienceRequest request);

// Returns true if the configs of a change in progress have instances, but none gets it. Returns false if that is
// unknown: a node is slow or warming up, or the leader chooses the first instances.
Task<bool> selects_no_instance(ServiceContext& services, const RequestContext& ctx, ChangeNumber number);

// Returns the content that the gray release of this name has for a config, or null. Checks no permissions.
ReleasePtr find_gray_content(const ServiceContext& services, const ConfigAddress& address, std::string_view name);

}  // namespace cc::service
