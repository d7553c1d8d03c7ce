// The keys of the edge copy in Redis. docs/users/edge.md describes them.
#pragma once

#include <string>
#include <string_view>

#include <fmt/format.h>

namespace cc::redis {

struct KeyBuilder {
  std::string prefix;  // cache.key_prefix

  std::string content_key(std::string_view address) const { return fmt::format("{}content:{}", prefix, address); }
  std::string meta_key(std::string_view address) const { return fmt::format("{}meta:{}", prefix, address); }
  std::string changes_channel() const { return prefix + "changes"; }
  std::string position_key() const { return prefix + "position"; }  // absent while the copy is not complete
  std::string counter_key(std::string_view name) const { return fmt::format("{}count:{}", prefix, name); }
  std::string broadcast_topic_key(std::string_view topic) const { return fmt::format("{}{}", prefix, topic); }
  std::string write_test_key() const { return prefix + "probe"; }   // never exists
  std::string sync_lock_key() const { return prefix + "filling"; }  // held during a full sync
};

}  // namespace cc::redis
