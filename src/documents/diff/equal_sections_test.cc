#include "documents/diff/equal_sections.h"

#include <random>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "documents/diff/key_diff.h"
#include "documents/formats/format.h"

namespace cc {
namespace {

std::string rows_as_text(ConfigFormat format, std::string_view left, std::string_view right) {
  std::string text;
  const auto rows = diff_keys(format, left, format, right, {}, "***");
  for (const ChangedKey& row : rows.value())
    text += fmt::format("{} {} {} {}\n", row.key, row.before.value_or("-"), row.after.value_or("-"), row.item_name);
  return text;
}

// Returns how many of the random pairs were made shorter.
int expect_same_rows(ConfigFormat format, const std::vector<std::string>& chunks) {
  std::mt19937 random(1);
  int shortened = 0;
  for (int round = 0; round < 2500; ++round) {
    std::array<std::string, 2> contents;
    for (int i = 0; i < 6; ++i) {
      const std::string& chunk = chunks[random() % chunks.size()];
      contents[0] += chunk;
      contents[1] += random() % 4 == 0 ? chunks[random() % chunks.size()] : chunk;
    }
    if (!validate_syntax(format, contents[0]) || !validate_syntax(format, contents[1])) continue;
    const auto shorter = remove_equal_sections(format, contents[0], contents[1]);
    if (!shorter) continue;
    ++shortened;
    EXPECT_EQ(rows_as_text(format, shorter->front(), shorter->back()), rows_as_text(format, contents[0], contents[1]))
        << contents[0] << "===\n"
        << contents[1];
    EXPECT_EQ(shorter->front() == shorter->back(), contents[0] == contents[1]);
  }
  return shortened;
}

TEST(EqualSections, AreLeftOut) {
  const std::string same = "first:\n  a: 1\npool:\n  hosts: [a, 'b']\n  url: ${URL}\n";
  EXPECT_EQ(remove_equal_sections(ConfigFormat::yaml, same + "port: 1\n", same + "port: 2\n").value().back(),
            "port: 2\n");
}

TEST(EqualSections, AreNotSoughtInsideQuotesAndBrackets) {
  for (const std::string_view open : {"x: \"a", "x: 'it''s", "x: \"a\\\"", "x: [a,", "x: !tag {", "x: [a \"b, \" ]"}) {
    const std::string begin = fmt::format("first:\n  {}\npool:\n  a: 1\n", open);
    EXPECT_FALSE(remove_equal_sections(ConfigFormat::yaml, begin + "end: 1\n", begin + "end: 2\n")) << open;
  }
}

TEST(EqualSections, ChangeNoRowOfYaml) {
  EXPECT_GT(expect_same_rows(ConfigFormat::yaml, {"a:\n  x: 1\n",
                                                  "a:\n  x: 2\n",
                                                  "a.x: 3\n",
                                                  "b:\n- id: 1\n- id: 2\n",
                                                  "b:\n- id: 2\n",
                                                  "c:\n  t: |\n    it's \"\n",
                                                  "d:\n  k: &k 1\n",
                                                  "e:\n  k: *k\n",
                                                  "f:\n  /a/*: 1\n",
                                                  "g:\n  /b/*: 1\n",
                                                  "h:\n  q: \"a\n",
                                                  "i:\n  r: b\"\n",
                                                  "name: password\n",
                                                  "value: hunter2\n",
                                                  "value: hunter3\n",
                                                  "metadata:\n  name: shop\n",
                                                  "# comment\n",
                                                  "j:\n  y: [1, {z: 2}]\n",
                                                  "k:\n  y: 1\n",
                                                  "l:\n  y: 1\n",
                                                  "m:\n",
                                                  "  more: 1\n",
                                                  "---\n"}),
            100);
}

TEST(EqualSections, ChangeNoRowOfProperties) {
  EXPECT_GT(
      expect_same_rows(ConfigFormat::properties,
                       {"a.x=1\n", "a.x=2\n", "a=3\n", "b[0].id=1\nb[1].id=2\n", "b[0].id=2\n", "c.t=a\\\n",
                        "  d.k=1\n", "name=password\n", "value=hunter2\n", "value=hunter3\n", "e.name=password\n",
                        "e.value=x1\n", "f./a/*=1\n", "g./b/*=1\n", "# comment\n", "#---\n", "h.y 1\n", "i.y:1\r\n"}),
      100);
}

}  // namespace
}  // namespace cc
