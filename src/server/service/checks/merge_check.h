// Keeps a publish from making the merge of an application ambiguous. That only matters where programs merge it, so
// applications whose clients fetch single configs notice nothing.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/error.h"
#include "server/service/checks/edit_effects.h"
#include "server/service/context.h"

namespace cc::service {

enum class ApplicationReaders : unsigned char { unknown, single_configs, merging };
// Asks all nodes how the running programs read the application of `scope`.
Task<ApplicationReaders> find_application_readers(ServiceContext& services, const RequestContext& ctx,
                                                  const ConfigAddress& scope);

struct MergeObjection {
  Error error;  // It has the declaration that would settle it.
  // The values of another environment may be about to reach this one. The first programs must not get those, so it is
  // refused before there are any.
  bool may_leak = false;
  bool is_first = false;  // It has had no configs, and one disagrees with a name such as config.yaml.
  std::string address{};  // The config that the error is about.
  std::string_view warning_code = "edit-ambiguous";  // For a publish that is not refused.
  std::string other{};                               // The config with which it disagrees, if any.
};
// Returns what is ambiguous after the publish and was not before. Needs the documents of all configs.
std::optional<MergeObjection> find_merge_objection(std::span<const ComparedConfig> configs, const ConfigAddress& scope);

}  // namespace cc::service
