#include "documents/keys/document_tree.h"

#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace cc {
namespace {

// Lists each key and each item with the text at its position: "port@port", "port=80@80".
void list_nodes(ConfigFormat format, std::string_view content, const TreeNode& node, std::vector<std::string>& out) {
  const auto at = [&](const TreeNode& entry) {
    const std::string_view rest = content.substr(source_position_to_offset(format, content, entry.source_position));
    return rest.substr(0, rest.find_first_of(" :=,\n]}"));
  };
  for (const auto& [key, value] : node.children) {
    if (key) out.push_back(fmt::format("{}@{}", key->text, at(*key)));
    if (value->kind == TreeNodeKind::string || value->kind == TreeNodeKind::number_or_bool)
      out.push_back(fmt::format("={}@{}", value->text, at(*value)));
    list_nodes(format, content, *value, out);
  }
}

std::vector<std::string> describe_nodes(ConfigFormat format, std::string_view content) {
  std::vector<std::string> out;
  for (const TreeNodePtr& root : parse_document_tree(format, content).documents)
    list_nodes(format, content, *root, out);
  return out;
}

using Nodes = std::vector<std::string>;

TEST(DocumentTree, HasThePositionsOfItsNodes) {
  EXPECT_EQ(describe_nodes(ConfigFormat::yaml, "a: 1\nserver:\n  hosts: [x, \"y\"]\n"),
            (Nodes{"a@a", "=1@1", "server@server", "hosts@hosts", "=x@x", "=y@\"y\""}));
  EXPECT_EQ(
      describe_nodes(ConfigFormat::json, "\xEF\xBB\xBF{\"a\\n\":1, \"b\": {\"c\": [true, null, \"d\"]}, \"e\": 2}"),
      (Nodes{"a\n@\"a\\n\"", "=1@1", "b@\"b\"", "c@\"c\"", "=true@true", "=d@\"d\"", "e@\"e\"", "=2@2"}));
  EXPECT_EQ(describe_nodes(ConfigFormat::toml, "é = 1\n[b]\nc = {d = \"ü\", e = 2}\n"),
            (Nodes{"é@é", "=1@1", "b@b", "c@c", "d@d", "=ü@\"ü\"", "e@e", "=2@2"}));
}

TEST(DocumentTree, NestsProperties) {
  const std::string_view content = "a.b=1\na.c[0]=x\na.c[1]=y\na.b=2\n";
  EXPECT_EQ(describe_nodes(ConfigFormat::properties, content),
            (Nodes{"a@a.c[0", "c@a.c[0", "=x@a.c[0", "=y@a.c[1", "b@a.b", "=2@a.b"}));
  const DocumentTree tree = parse_document_tree(ConfigFormat::properties, content);
  EXPECT_TRUE(tree.has_only_string_values);
  EXPECT_EQ(source_position_to_offset(ConfigFormat::properties, content,
                                      tree.documents[0]->children[0].second->children[1].first->source_position),
            content.rfind("a.b"));
}

TEST(DocumentTree, HasOneRootForEachDocument) {
  EXPECT_EQ(parse_document_tree(ConfigFormat::yaml, "a: 1\n---\n---\nb: 2\n").documents.size(), 2);
  EXPECT_EQ(parse_document_tree(ConfigFormat::properties, "a=1\n#---\nb=2\n").documents.size(), 2);
  EXPECT_TRUE(parse_document_tree(ConfigFormat::text, "a").documents.empty());
  EXPECT_TRUE(parse_document_tree(ConfigFormat::yaml, "# nothing\n").documents.empty());
}

}  // namespace
}  // namespace cc
