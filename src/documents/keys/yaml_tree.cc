// Documents of YAML as trees. Aliases and merge keys are expanded as SnakeYAML does.
#include <algorithm>
#include <map>
#include <sstream>

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/parser.h>

#include "documents/formats/yaml_cpp_workarounds.h"
#include "documents/keys/tree_node.h"

namespace cc {
namespace {

constexpr std::string_view kYamlTag = "tag:yaml.org,2002:";

std::uint64_t mark_offset(const YAML::Mark& mark) {
  return static_cast<std::uint64_t>(std::max(mark.pos, 0));
}

// As it is written; "" for no tag, and for those that only confirm what a node is.
std::string explicit_tag(const std::string& tag) {
  if (!tag.starts_with(kYamlTag)) return tag == "?" || tag == "!" ? "" : tag;
  const std::string name = tag.substr(kYamlTag.size());
  return name == "str" || name == "seq" || name == "map" ? "" : "!!" + name;
}

TreeNodePtr make_tagged_node(const std::string& full_tag, const std::string& text, std::uint64_t position) {
  const std::string tag = explicit_tag(full_tag);
  if (tag.empty()) return make_string_node(text, position);
  if (tag == "!!bool" || tag == "!!null") return resolve_plain_scalar(text, position);
  const std::string written = tag + " " + text;
  std::optional<std::string> number;
  if (tag == "!!int") number = normalize_yaml_int(text);
  if (tag == "!!float") number = normalize_yaml_float(text);
  return number ? make_number_or_bool_node(*std::move(number), position, written)
                : make_string_node(text, position, written);
}

class YamlTreeBuilder : public YAML::EventHandler {
 public:
  explicit YamlTreeBuilder(const ScalarResolver& resolve_scalar) : resolve_scalar_(resolve_scalar) {}

  std::vector<TreeNodePtr> documents;

  void OnDocumentStart(const YAML::Mark&) override {
    anchors_.clear();
    root_ = nullptr;
  }
  void OnDocumentEnd() override {
    if (root_ && root_->kind != TreeNodeKind::null) documents.push_back(std::move(root_));
  }
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    add(anchor, make_null_node(mark_offset(mark)));
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& parsed_text) override {
    const std::string text = postprocess_yaml_scalar(parsed_text);
    const bool merges = text == "<<" && (tag == "?" || tag == std::string(kYamlTag) + "merge") && !open_.empty() &&
                        open_.back().is_key_next();
    if (merges) open_.back().merge = true;
    add(anchor, tag == "?" ? resolve_scalar_(text, mark_offset(mark)) : make_tagged_node(tag, text, mark_offset(mark)));
  }
  void OnAlias(const YAML::Mark&, YAML::anchor_t anchor) override {
    const auto found = anchors_.find(anchor);
    add(YAML::NullAnchor, found == anchors_.end() ? std::make_shared<const TreeNode>() : found->second);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    open_.push_back(
        {.node = {.kind = TreeNodeKind::list, .source_position = mark_offset(mark), .source_text = explicit_tag(tag)},
         .anchor = anchor});
  }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    open_.push_back(
        {.node = {.kind = TreeNodeKind::map, .source_position = mark_offset(mark), .source_text = explicit_tag(tag)},
         .anchor = anchor,
         .is_set = tag == std::string(kYamlTag) + "set"});
  }
  void OnSequenceEnd() override { end(); }
  void OnMapEnd() override { end(); }

 private:
  struct OpenCollection {
    TreeNode node;
    YAML::anchor_t anchor;
    bool is_set = false;
    TreeNodePtr key{};
    bool merge = false;                                                         // whether the key is <<
    std::map<std::pair<TreeNodeKind, std::string>, std::size_t> key_indexes{};  // indexes of the keys in `children`

    bool is_key_next() const { return node.kind == TreeNodeKind::map && !key; }
  };

  void add(YAML::anchor_t anchor, TreeNodePtr node) {
    if (anchor != YAML::NullAnchor) anchors_[anchor] = node;
    if (open_.empty()) {
      root_ = std::move(node);
      return;
    }
    OpenCollection& parent = open_.back();
    if (parent.node.kind == TreeNodeKind::list) {
      parent.node.children.emplace_back(nullptr, std::move(node));
    } else if (!parent.key) {
      parent.key = std::move(node);
    } else if (std::exchange(parent.merge, false)) {
      parent.key = nullptr;
      merge(parent, *node);
    } else {
      put(parent, std::exchange(parent.key, nullptr), std::move(node), false);
    }
  }

  // A map's own keys override merged keys, and earlier merged keys override later ones.
  static void put(OpenCollection& map, TreeNodePtr key, TreeNodePtr value, bool merged) {
    const bool is_scalar = key->kind != TreeNodeKind::list && key->kind != TreeNodeKind::map;
    const auto [at, is_new] = is_scalar ? map.key_indexes.try_emplace({key->kind, key->text}, map.node.children.size())
                                        : std::pair(map.key_indexes.end(), true);
    if (is_new) {
      map.node.children.emplace_back(std::move(key), std::move(value));
    } else if (!merged) {
      map.node.children[at->second].second = std::move(value);
    }
  }

  static void merge(OpenCollection& map, const TreeNode& from) {
    for (const auto& [key, value] : from.children) {
      if (from.kind == TreeNodeKind::map) {
        put(map, key, value, true);
      } else if (value->kind == TreeNodeKind::map) {
        merge(map, *value);
      }
    }
  }

  void end() {
    OpenCollection closed = std::move(open_.back());
    open_.pop_back();
    if (closed.is_set) {
      closed.node.kind = TreeNodeKind::list;
      for (auto& [key, value] : closed.node.children)
        value = std::exchange(key, nullptr);
    }
    add(closed.anchor, std::make_shared<const TreeNode>(std::move(closed.node)));
  }

  const ScalarResolver& resolve_scalar_;
  std::vector<OpenCollection> open_;
  std::map<YAML::anchor_t, TreeNodePtr> anchors_;
  TreeNodePtr root_;
};

}  // namespace

std::vector<TreeNodePtr> parse_yaml_trees(std::string_view content, const ScalarResolver& resolve_scalar) {
  YamlTreeBuilder builder(resolve_scalar);
  std::istringstream stream{preprocess_yaml(content)};
  YAML::Parser parser(stream);
  while (parser.HandleNextDocument(builder)) {
  }
  return std::move(builder.documents);
}

}  // namespace cc
