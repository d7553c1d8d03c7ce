// Collects the warnings of one publish: those about each content alone, and those of edit_effects.h.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "documents/lint/problem.h"
#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

using WarningsByAddress = std::map<std::string, std::vector<lint::Problem>>;

class WarningCollector {
 public:
  struct Content {
    ConfigFormat format = ConfigFormat::text;
    std::string text;  // valid in `format`
    bool is_secret = false;
    std::vector<lint::Problem> warnings{};  // those that its check has found
  };

  // A later call for an address replaces the earlier one. A content that the caller may not see must be secret, and
  // have no warnings.
  void add_content(const ConfigAddress& address, Content content) { edits_[address] = std::move(content); }
  void add_deletion(const ConfigAddress& address) { edits_[address].reset(); }

  // Compares the edits with the published configs, so call it before they are proposed. It looks only into configs that
  // the caller may read, and into secret ones only for check_merges(). Warnings must not fail a publish: if the workers
  // are busy or the configs are very large, some are missing.
  Task<void> compare_with_published(ServiceContext& services, const RequestContext& ctx);

  // Where the edits come from. An export has been in use, and a directory is all that an application has.
  enum class Source : unsigned char { export_files, edits, directory };
  // Fails if compare_with_published() has found that programs would get an ambiguous merge, or none. Without known
  // programs, that depends on the source.
  Result<> check_merges(const RequestContext& ctx, Source source = Source::edits) const;

  WarningsByAddress take_warnings();

 private:
  std::map<ConfigAddress, std::optional<Content>> edits_;
  WarningsByAddress effects_;
  std::map<Source, Error> refusals_;  // Each holds for that source and the later ones.
};

}  // namespace cc::service
