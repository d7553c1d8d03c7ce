#include "documents/import/apollo_items.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(ApolloItems, KeepTheirOrderAndComments) {
  const std::string exported =
      R"([{"id":0,"key":"url","value":"http://x","comment":"where it is","lineNum":3,"type":0},
          {"id":0,"key":"","value":"","comment":"# the shop","lineNum":1},
          {"id":0,"key":"","value":"","comment":"","lineNum":2},
          {"id":0,"key":"a b","value":"1\n2\\","lineNum":4}])";
  EXPECT_EQ(convert_apollo_export("o/shop/DEV/shop+default+application.properties", exported),
            "# the shop\n\n# where it is\nurl=http://x\na\\ b=1\\n2\\\\\n");
}

TEST(ApolloItems, OfAReleaseHaveItsOrderAndTheCommentsOfTheEditedOnes) {
  const std::vector<ApolloItem> edited{
      {"", "", "# last"}, {"new", "1", "not released"}, {"a", "edited", "of a"}, {"z", "1", ""}, {"", "", "# end"}};
  EXPECT_EQ(
      apollo_items_to_properties(merge_apollo_comments(edited, {{"z", "1", ""}, {"gone", "2", ""}, {"a", "3", ""}})),
      "z=1\ngone=2\n# last\n# of a\na=3\n# end\n");
}

TEST(ApolloItems, BecomeOneTextInOtherFormats) {
  EXPECT_EQ(convert_apollo_export("x+default+rules.yaml", R"([{"key":"content","value":"a: 1\n","lineNum":1}])"),
            "a: 1\n");
}

TEST(ApolloItems, KeepFilesOfApollo1Unchanged) {
  for (const char* content : {"a = 1\n", "[1]", R"([{"key":"a"}])", ""})
    EXPECT_EQ(convert_apollo_export("x+default+a.json", content), content);
}

}  // namespace
}  // namespace cc
