// Changes several configs atomically, in one commit.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/expected_revision.h"
#include "server/service/context.h"
#include "store/view/config_view.h"

namespace cc::service {

struct WriteOperation {
  ConfigAddress address;
  bool is_deletion = false;  // has no effect if the config does not exist
  std::string content;
  std::optional<ConfigFormat> format;         // defaults to default_config_format()
  std::optional<std::uint64_t> consul_flags;  // Consul flags; unchanged if unset
  std::optional<ExpectedRevision> expected_revision;
  std::optional<Revision> draft_revision{};  // revision of a draft, which is published instead of `content`
  bool allow_empty = true;                   // accepts blank content for a config that has content
};

struct Transaction {
  std::vector<WriteOperation> writes;  // each config at most once
  std::string comment;
  std::vector<view::WatchKey> read_set;  // the configs that the client has read, and on which the writes depend
  bool via_compat_protocol = false;      // as in PublishRequest
};

// Requires the permission for each write. Unchanged configs get no new release. Fails with conflict if a config is not
// in the expected state, a draft was saved again, a config has changed since its draft was created (unless
// `expected_revision` is its new revision), or a config in `read_set` has changed since it was read.
Task<Result<PublishResult>> commit_transaction(ServiceContext& services, const RequestContext& ctx,
                                               Transaction transaction);

}  // namespace cc::service
