#include "documents/diff/changed_excerpt.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc {
namespace {

using testing::ElementsAre;

// `head` and `tail` are the same on both sides.
std::array<std::string, 2> excerpt_of(const std::string& head, const std::string& before, const std::string& after,
                                      const std::string& tail, ConfigFormat format = ConfigFormat::yaml) {
  return excerpt_changed_entries(format, head + before + tail, head + after + tail).value();
}

TEST(ChangedExcerpt, KeepsTheParentsAndOneEntryBeforeTheEdit) {
  EXPECT_THAT(
      excerpt_of("x: 1\na:\n  y: 1\n  b:\n    c: 1\n    d: 2\n", "    e: 3\n", "    e: x\n", "    f: 4\nz: 1\n"),
      ElementsAre("a:\n  b:\n    d: 2\n    e: 3\n", "a:\n  b:\n    d: 2\n    e: x\n"));
}

TEST(ChangedExcerpt, KeepsListsAndBlockTextsWhole) {
  EXPECT_THAT(
      excerpt_of("x: 1\nl:\n- a: 1\n- b:\n    c: 1\n", "    d: 1\n", "    d: 2\n", "- e\nz: 1\n"),
      ElementsAre("l:\n- a: 1\n- b:\n    c: 1\n    d: 1\n- e\n", "l:\n- a: 1\n- b:\n    c: 1\n    d: 2\n- e\n"));
  EXPECT_THAT(excerpt_of("x: 1\nt: |\n  a:\n    b: 1\n", "    c: 1\n", "    c: x\n", "  d\nz: 1\n"),
              ElementsAre("t: |\n  a:\n    b: 1\n    c: 1\n  d\n", "t: |\n  a:\n    b: 1\n    c: x\n  d\n"));
}

TEST(ChangedExcerpt, HasTheChildrenOfARenamedKey) {
  EXPECT_THAT(excerpt_of("", "a:\n", "b:\n", "  c: 1\nz: 1\n"), ElementsAre("a:\n  c: 1\n", "b:\n  c: 1\n"));
}

TEST(ChangedExcerpt, OfPropertiesIsTheChangedLines) {
  EXPECT_THAT(excerpt_of("a=1\n", "b=1\n", "b=2\n", "c=1", ConfigFormat::properties), ElementsAre("b=1\n", "b=2\n"));
  EXPECT_THAT(excerpt_of("a=1\n", "", "b=2", "", ConfigFormat::properties), ElementsAre("", "b=2"));
}

}  // namespace
}  // namespace cc
