// Renders the content of a file from configs.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "agent/config_set.h"
#include "agent/merged_configs.h"
#include "agent/settings.h"
#include "documents/keys/flat_keys.h"

namespace cc::agent {

struct RenderOptions {
  std::vector<std::string> profiles;
  PlaceholderResolver resolve_placeholders;
  std::function<void(const std::string&)> on_warning;  // Called for skipped configs and keys.
};

// Returns not_found if a config of `selectors` does not exist, or if they select none.
Result<> check_configs_exist(const std::vector<std::string>& selectors, const ConfigSet& configs);

struct RenderedContent {
  std::string text;
  bool has_secret = false;  // It has a decrypted value, or is made from a secret config.
};

Result<RenderedContent> render_content(const ContentSettings& settings, const ConfigSet& configs,
                                       const RenderOptions& options);

}  // namespace cc::agent
