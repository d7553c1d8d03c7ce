// The merge of an application as a library gets it, before or after a publish.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "documents/merge/source_selection.h"
#include "server/service/checks/edit_effects.h"

namespace cc::service {

using ComparedSide = ComparedConfig::State ComparedConfig::*;

// It is for the application of `scope`. The configs must outlive it, and it must outlive its results.
class ComparedMerge {
 public:
  ComparedMerge(std::span<const ComparedConfig> configs, ComparedSide side, const ConfigAddress& scope,
                std::string_view cluster);

  const NamedConfigs& names() const { return *query_.named_configs; }
  bool has_declared_order() const { return declaration_ && !declaration_->patterns.empty(); }
  // Goes by the names alone, so it knows no profiles that the configs add.
  MergeOrder order(std::span<const std::string> profiles = {}) const;
  // A config whose documents are unknown has none. The result is empty if the request would fail.
  PropertySourceSelection select(std::span<const std::string> profiles = {}) const;

 private:
  const std::span<const ComparedConfig> configs_;
  const ComparedSide side_;
  PropertySourceQuery query_;
  std::optional<MergeDeclaration> declaration_;
};

}  // namespace cc::service
