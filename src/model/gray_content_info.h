// What the history says about a content that a gray release has had.
#pragma once

#include <string>

#include "model/types.h"

namespace cc {

struct GrayContentInfo {
  std::string address{}, name{};  // of the config, and of the gray release
  Revision revision = 0;          // in which the gray release got the content
  ReleaseNumber base_release = 0;
  Timestamp time{};
  std::string author{}, comment{};
  std::string status{};  // "running", "replaced" by another content, "promoted" or "abandoned"
};

}  // namespace cc
