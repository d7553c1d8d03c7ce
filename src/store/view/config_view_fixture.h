// Test helpers that build releases and watch keys, and format results as "address@revision".
#pragma once

#include <initializer_list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "store/view/config_view.h"

namespace cc::view {

inline ReleasePtr make_release(std::string address, Revision revision, std::string content = "x",
                               bool deleted = false) {
  auto created = std::make_shared<Release>();
  created->address_text = std::move(address);
  created->revision = revision;
  created->deleted = deleted;
  if (!deleted) created->content = std::move(content);
  return created;
}

inline ConfigChangeEvent make_event(std::string address, Revision revision, std::string content = "x") {
  return {.revision = revision, .release = make_release(std::move(address), revision, std::move(content))};
}

inline ConfigChangeEvent make_delete_event(std::string address, Revision revision) {
  return {.revision = revision, .release = make_release(std::move(address), revision, "", true)};
}

inline void load_view(ConfigView& view, const std::vector<ReleasePtr>& releases, Revision revision) {
  std::vector<PackedReleasePtr> packed;
  for (const ReleasePtr& entry : releases)
    packed.push_back(PackedRelease::pack(entry));
  view.load(packed, revision);
}

inline void apply_events(ConfigView& view, std::initializer_list<ConfigChangeEvent> events) {
  const std::vector<ConfigChangeEvent> all(events);
  view.update(pack_releases(all), all.back().revision);
}

inline WatchKey make_address_watch_key(std::string address, Revision after_revision = 0) {
  return {.address = std::move(address), .is_prefix = false, .after_revision = after_revision};
}
inline WatchKey make_prefix_watch_key(std::string prefix, Revision after_revision = 0) {
  return {.address = std::move(prefix), .is_prefix = true, .after_revision = after_revision};
}

inline std::vector<std::string> format_releases(const std::vector<ReleasePtr>& releases) {
  std::vector<std::string> out;
  for (const auto& entry : releases)
    out.push_back(entry->address_text + "@" + std::to_string(entry->revision));
  return out;
}

inline std::vector<std::string> format_releases(const std::vector<PackedReleasePtr>& releases) {
  std::vector<std::string> out;
  for (const auto& entry : releases)
    out.push_back(fmt::format("{}@{}", entry->address(), entry->revision()));
  return out;
}

inline std::vector<std::string> format_changes(const ConfigView& view, std::vector<WatchKey> watch_keys,
                                               std::size_t limit = 0) {
  return format_releases(view.find_changes(watch_keys, limit).releases);
}

// A waiter that counts how often it was woken.
struct CountingWaiter {
  Waiter waiter;
  int wake_count = 0;
  void start_watching(ConfigView& view, std::vector<WatchKey> watch_keys) {
    view.add_change_waiter(waiter, watch_keys, [this] { ++wake_count; });
  }
};

}  // namespace cc::view
