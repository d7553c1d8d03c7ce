// Drafts: edited content that is not visible to clients. Invalid drafts can be saved, with a message about the problem,
// but not published.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "documents/lint/problem.h"
#include "model/types.h"
#include "server/service/configs/expected_revision.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

struct NewDraft {
  ConfigKey key;
  std::string content;
  std::optional<Format> format;      // absent: the format of the draft, otherwise of the config, otherwise by its name
  std::optional<Expected> expected;  // revision of the draft; absent: there is none, or it is the caller's own
  std::optional<Version> base;       // the release on which the content is based; absent: the newest
  bool force = false;                // also replaces another user's draft
  bool may_be_empty = false;         // accepts blank content for a config that has content
};

struct SavedDraft {
  std::string key, md5;
  Revision revision = 0;
  Version base = 0;  // see Draft::base_version
  bool repeated = false;
  std::optional<Error> problem;           // the reason why it cannot be published; absent for a discarded draft
  std::vector<lint::Problem> warnings{};  // about its content
};

// Drafts of secret configs are masked by server/service/secrets/secret_visibility.h, also in lists.
Task<Result<Draft>> read_draft(Context& context, const Call& call, const ConfigKey& key);
Task<Result<SavedDraft>> save_draft(Context& context, const Call& call, NewDraft draft);
Task<Result<SavedDraft>> discard_draft(Context& context, const Call& call, const ConfigKey& key,
                                       std::optional<Expected> expected, bool force);
// Lists the drafts that the caller may see, without content.
Task<Result<Page<Draft>>> list_drafts(Context& context, const Call& call, state::ConfigFilter filter, PageRequest page);

}  // namespace cc::service
