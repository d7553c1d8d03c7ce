#include "base/text/table.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(Table, AlignsChineseTextByTerminalCells) {
  TextTable table({"NAME", "OWNER"});
  table.add_row({"配置", "a"});
  table.add_row({"plain", "b"});
  EXPECT_EQ(table.render(), "NAME   OWNER\n配置   a\nplain  b\n");
}

TEST(Table, WritesOneLinePerRowForAnyText) {
  TextTable table({"COMMENT", "AUTHOR"});
  table.add_row({"\x1b[31mred\x1b[0m\nFAKE line\r\a", "mallory"});
  EXPECT_EQ(table.render(),
            "COMMENT                              AUTHOR\n"
            "\\x1b[31mred\\x1b[0m\\nFAKE line\\r\\x07  mallory\n");
}

TEST(Table, FitsTheWidthOfTheTerminalIfPossible) {
  TextTable table({"KEY", "SECRET", "MD5", "SIZE", "COMMENT"});
  table.add_row({"dev/a", "", "0123456789", "1 B", "配置 and what it is for"});
  EXPECT_EQ(table.render(60, {"MD5", "SIZE"}),
            "KEY    MD5         SIZE  COMMENT\n"
            "dev/a  0123456789  1 B   配置 and what it is for\n");
  EXPECT_EQ(table.render(34, {"MD5", "SIZE"}),
            "KEY    SIZE  COMMENT\n"
            "dev/a  1 B   配置 and what it is …\n");
  EXPECT_EQ(table.render(10, {"MD5", "SIZE"}), "KEY    COMMENT\ndev/a  配置 and what it is for\n") << "it wraps";
}

TEST(Visible, EscapesControlAndInvisibleCharacters) {
  EXPECT_EQ(escape_for_terminal("plain, 配置 and é"), "plain, 配置 and é");
  EXPECT_EQ(escape_for_terminal("a\tb\n"), "a\\tb\\n");
  EXPECT_EQ(escape_for_terminal("\x7f \xc2\x9b"), "\\x7f \\x9b") << "DEL, and CSI as one character";
  EXPECT_EQ(escape_for_terminal("\xe2\x80\xae"), "\\u202e") << "what follows would be written from right to left";
  EXPECT_EQ(escape_for_terminal("caf\xe9!\xff"), "caf\\xe9!\\xff") << "not UTF-8";
  EXPECT_EQ(escape_for_terminal(std::string_view("\0", 1)), "\\x00");
}

TEST(Visible, KeepsTheLinesOfText) {
  EXPECT_EQ(escape_lines_for_terminal("a: 1\r\n\tb\n\x1b[2K\rc"), "a: 1\r\n\tb\n\\x1b[2K\\rc");
}

TEST(Visible, KeepsTheMeaningOfJson) {
  EXPECT_EQ(escape_json_for_terminal("{\n  \"a\": \"\xc2\x9b\x7f \\n配置\"\n}"),
            "{\n  \"a\": \"\\u009b\\u007f \\n配置\"\n}");
}

}  // namespace
}  // namespace cc
