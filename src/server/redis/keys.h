// The keys of the edge copy in Redis. docs/users/edge.md describes them.
#pragma once

#include <string>
#include <string_view>

#include <fmt/format.h>

namespace cc::redis {

struct Keys {
  std::string prefix;  // cache.key_prefix

  std::string content(std::string_view config) const { return fmt::format("{}content:{}", prefix, config); }
  std::string meta(std::string_view config) const { return fmt::format("{}meta:{}", prefix, config); }
  std::string changes() const { return prefix + "changes"; }    // a channel
  std::string position() const { return prefix + "position"; }  // absent while the copy is not complete
  std::string count(std::string_view of) const { return fmt::format("{}count:{}", prefix, of); }
  std::string notices(std::string_view list) const { return fmt::format("{}{}", prefix, list); }
  std::string probe() const { return prefix + "probe"; }      // never exists
  std::string filling() const { return prefix + "filling"; }  // the mark of a full copy in progress
};

}  // namespace cc::redis
