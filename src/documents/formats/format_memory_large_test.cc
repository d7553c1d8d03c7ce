// The memory used by a check: this test program counts the allocations of `new`. Not under the thread
// sanitizer, because its `new` cannot be replaced.
#if !__has_feature(thread_sanitizer)
#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <functional>
#include <new>

#include <gtest/gtest.h>
#include <malloc.h>

#include "documents/formats/format_test.h"

namespace {

std::atomic<std::size_t> allocated = 0, peak = 0;

void* allocate(std::size_t size) {
  void* memory = std::malloc(size);
  if (memory == nullptr) return nullptr;
  const std::size_t now = allocated += ::malloc_usable_size(memory);
  if (now > peak) peak = now;  // a single thread allocates while the counter is read
  return memory;
}

void release(void* memory) {
  if (memory != nullptr) allocated -= ::malloc_usable_size(memory);
  std::free(memory);
}

}  // namespace

void* operator new(std::size_t size) {
  if (void* memory = allocate(size)) return memory;
  throw std::bad_alloc();
}
void operator delete(void* memory) noexcept {
  release(memory);
}
void operator delete(void* memory, std::size_t) noexcept {
  release(memory);
}

namespace cc {
namespace {

constexpr std::size_t kMebibyte = 1024 * 1024;

// Concatenates pieces up to one mebibyte; each is generated from its number.
std::string chunks(const std::function<std::string(std::size_t)>& chunk) {
  std::string all;
  for (std::size_t i = 0; all.size() < kMebibyte - 64; ++i)
    all += chunk(i);
  return all;
}
std::string chunks(std::string_view chunk) {
  return repeat(chunk, (kMebibyte - 64) / chunk.size());
}

struct Case {
  ConfigFormat format;
  std::string_view name;
  std::string content;
};

std::vector<Case> cases() {
  const auto number = [](std::size_t i) { return std::to_string(i); };
  return {
      {ConfigFormat::yaml, "unclosed on one line", chunks("[")},
      {ConfigFormat::yaml, "unclosed, each on a line", chunks("[\n")},
      {ConfigFormat::yaml, "unclosed mappings", chunks("{\n")},
      {ConfigFormat::yaml, "unclosed, thousands on a line", chunks(repeat("[", 9'999) + "\n")},
      {ConfigFormat::yaml, "unclosed behind comments that close", chunks("[ # ]\n")},
      {ConfigFormat::yaml, "a long list", "[" + chunks("1,") + "1]"},
      {ConfigFormat::yaml, "a long list of lists", "[" + chunks("[],") + "1]"},
      {ConfigFormat::yaml, "a long list in a list", "[[" + chunks("1,") + "1]]"},
      {ConfigFormat::yaml, "a long list in an item", "- a\n- [" + chunks("1,\n ") + "1]"},
      {ConfigFormat::yaml, "a long mapping", "{" + chunks([&](std::size_t i) { return number(i) + ","; }) + "}"},
      {ConfigFormat::yaml, "a long mapping of pairs",
       "{" + chunks([&](std::size_t i) { return number(i) + ": ,"; }) + "}"},
      {ConfigFormat::yaml, "tags", chunks("!a ")},
      {ConfigFormat::yaml, "anchors", chunks([&](std::size_t i) { return "- &" + number(i) + " x\n"; })},
      {ConfigFormat::json, "keys", "{" + chunks([&](std::size_t i) { return "\"" + number(i) + "\":1,"; }) + "\"\":1}"},
      {ConfigFormat::toml, "inline tables", "a=[" + chunks("{a=1},") + "]"},
      {ConfigFormat::toml, "keys", chunks([&](std::size_t i) { return number(i) + "=1\n"; })},
      {ConfigFormat::properties, "keys", chunks([&](std::size_t i) { return number(i) + "=\n"; })},
  };
}

TEST(FormatMemory, IsLimitedForAnyMebibyteOfText) {
  for (const Case& test_case : cases()) {
    const std::size_t before = allocated;
    peak = before;
    static_cast<void>(validate_syntax(test_case.format, test_case.content));
    EXPECT_LE(peak - before, 80 * kMebibyte) << to_string(test_case.format) << ": " << test_case.name;
    EXPECT_LE(allocated - std::min<std::size_t>(allocated, before), kMebibyte) << "it is given back";
  }
}

}  // namespace
}  // namespace cc
#endif
