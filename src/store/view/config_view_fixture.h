// Short functions for tests of the view: create releases and interests, and describe the results.
#pragma once

#include <initializer_list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "store/view/config_view.h"

namespace cc::view {

inline ReleasePtr release(std::string key, Revision revision, std::string content = "x", bool deleted = false) {
  auto made = std::make_shared<Release>();
  made->key_text = std::move(key);
  made->revision = revision;
  made->deleted = deleted;
  if (!deleted) made->content = std::move(content);
  return made;
}

inline Event event(std::string key, Revision revision, std::string content = "x") {
  return {.revision = revision, .release = release(std::move(key), revision, std::move(content))};
}

inline Event deletion(std::string key, Revision revision) {
  return {.revision = revision, .release = release(std::move(key), revision, "", true)};
}

inline void load(View& view, const std::vector<ReleasePtr>& releases, Revision revision) {
  std::vector<PackedPtr> packed;
  for (const ReleasePtr& each : releases)
    packed.push_back(PackedRelease::pack(each));
  view.load(packed, revision);
}

inline void update(View& view, std::initializer_list<Event> events) {
  const std::vector<Event> all(events);
  view.update(pack(all), all.back().revision);
}

inline Interest key(std::string text, Revision after = 0) {
  return {.text = std::move(text), .prefix = false, .after = after};
}
inline Interest prefix(std::string text, Revision after = 0) {
  return {.text = std::move(text), .prefix = true, .after = after};
}

inline std::vector<std::string> keys_of(const std::vector<ReleasePtr>& releases) {
  std::vector<std::string> out;
  for (const auto& one : releases)
    out.push_back(one->key_text + "@" + std::to_string(one->revision));
  return out;
}

inline std::vector<std::string> keys_of(const std::vector<PackedPtr>& releases) {
  std::vector<std::string> out;
  for (const auto& one : releases)
    out.push_back(fmt::format("{}@{}", one->key(), one->revision()));
  return out;
}

inline std::vector<std::string> changes(const View& view, std::vector<Interest> interests, std::size_t limit = 0) {
  return keys_of(view.changes(interests, limit).releases);
}

// A waiter that counts how often it was woken.
struct Counting {
  Waiter waiter;
  int woken = 0;
  void wait(View& view, std::vector<Interest> interests) {
    view.wait(waiter, interests, [this] { ++woken; });
  }
};

}  // namespace cc::view
