#include "documents/formats/yaml_cpp_workarounds.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(YamlText, EscapesQuestionMarksInsideOfATextForTheParser) {
  const std::string hidden = preprocess_yaml("a: [http://h/?b=1, ? c]\n? d\n: e?\n");
  EXPECT_EQ(hidden,
            "a: [http://h/\x01"
            "b=1, ? c]\n? d\n: e\x01\n");
  EXPECT_EQ(postprocess_yaml_scalar(hidden), "a: [http://h/?b=1, ? c]\n? d\n: e?\n");
}

TEST(YamlText, PutsATabBeforeTheAnchorOfABlockTextButNotIntoATextThatLooksLikeIt) {
  EXPECT_EQ(preprocess_yaml("- &a |\n  x\n- |\n  - &b |\n  y\n- - !!str &c >\n    z\n"),
            "-\t&a |\n  x\n- |\n  - &b |\n  y\n- -\t!!str &c >\n    z\n");
  for (const char* same : {"a: &a |\n  x\n", "- &a x\n", "- &a b: |\n    x\n", "--- !!str |\n x\n", "# - &a |\n"})
    EXPECT_EQ(preprocess_yaml(same), same);
}

TEST(YamlText, CombinesSurrogatePairs) {
  const std::string_view content = R"("\ud83d\ude00 a": '\uD83D\uDE00', b: "\\ud83d\ude00 \ud83d")";
  const std::string joined = preprocess_yaml(content);
  EXPECT_EQ(joined.size(), content.size());
  EXPECT_TRUE(joined.starts_with("\"\\U0001f600\x02\x02 a\": '\\U0001F600\x02\x02', b: \"\\\\ud83d\\ude00"));
  EXPECT_EQ(postprocess_yaml_scalar("😀\x02\x02 a"), "😀 a");
  EXPECT_EQ(postprocess_yaml_scalar("[\\U0001f600\x02\x02]"), R"([\ud83d\ude00])");
  // Passes the text in pieces, as the parser requests it.
  for (std::size_t size = 1; size < 20; ++size) {
    std::string all;
    for (std::size_t pos = 0; pos < content.size(); pos += size) {
      std::string chunk(content.substr(pos, size));
      join_surrogate_pairs(chunk, content, pos);
      all += chunk;
    }
    EXPECT_EQ(all, joined) << size;
  }
}

TEST(YamlText, RepairsEscapesThatTheParserMisreads) {
  EXPECT_EQ(postprocess_yaml_scalar("a\xA0"
                                    "b\x85"),
            "a\u00a0b\u0085");
  EXPECT_EQ(postprocess_yaml_scalar("\u00a0é"), "\u00a0é");
}

}  // namespace
}  // namespace cc
