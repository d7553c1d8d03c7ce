// JSON as a tree. The parser keeps numbers as text, and they are written in the same form as those of YAML.
#include <cstdint>

#include <boost/json/basic_parser_impl.hpp>

#include "documents/keys/json_token.h"
#include "documents/keys/tree_node.h"

namespace cc {
namespace {

class JsonTreeBuilder {
 public:
  static constexpr std::size_t max_object_size = SIZE_MAX;
  static constexpr std::size_t max_array_size = SIZE_MAX;
  static constexpr std::size_t max_key_size = SIZE_MAX;
  static constexpr std::size_t max_string_size = SIZE_MAX;
  using Text = boost::json::string_view;
  using Error = boost::json::error_code;

  TreeNodePtr root;
  std::string_view content;  // if set, nodes get their positions

  bool on_document_begin(Error&) { return true; }
  bool on_document_end(Error&) { return true; }
  bool on_object_begin(Error&) { return begin(TreeNodeKind::map); }
  bool on_object_end(std::size_t, Error&) { return end(); }
  bool on_array_begin(Error&) { return begin(TreeNodeKind::list); }
  bool on_array_end(std::size_t, Error&) { return end(); }
  bool on_key_part(Text part, std::size_t, Error&) { return append(part); }
  bool on_key(Text part, std::size_t, Error&) {
    append(part);
    open_.back().key = make_string_node(std::exchange(text_, {}), consume_token());
    return true;
  }
  bool on_string_part(Text part, std::size_t, Error&) { return append(part); }
  bool on_string(Text part, std::size_t, Error&) {
    append(part);
    return add(make_string_node(std::exchange(text_, {}), consume_token()));
  }
  bool on_number_part(Text part, Error&) { return append(part); }
  bool on_int64(std::int64_t, Text part, Error&) { return on_number(part); }
  bool on_uint64(std::uint64_t, Text part, Error&) { return on_number(part); }
  bool on_double(double, Text part, Error&) { return on_number(part); }
  bool on_bool(bool value, Error&) { return add(make_number_or_bool_node(value ? "true" : "false", consume_token())); }
  bool on_null(Error&) { return add(make_null_node(consume_token())); }
  bool on_comment_part(Text, Error&) { return true; }
  bool on_comment(Text, Error&) { return true; }

 private:
  struct OpenCollection {
    TreeNode node;
    TreeNodePtr key{};
  };

  // The parser reports tokens in the order of the text, but without positions.
  std::uint64_t consume_token() {
    if (content.empty()) return 0;
    const std::size_t begin = find_next_json_token(content, pos_);
    pos_ = skip_json_token(content, begin);
    return begin;
  }
  bool append(Text part) {
    text_.append(part.data(), part.size());
    return true;
  }
  bool on_number(Text part) {
    append(part);
    return add(resolve_plain_scalar(std::exchange(text_, {}), consume_token()));
  }
  bool begin(TreeNodeKind kind) {
    open_.push_back({.node = {.kind = kind, .source_position = consume_token()}});
    return true;
  }
  bool end() {
    TreeNode closed = std::move(open_.back().node);
    open_.pop_back();
    consume_token();
    return add(std::make_shared<const TreeNode>(std::move(closed)));
  }
  bool add(TreeNodePtr node) {
    if (open_.empty()) {
      root = std::move(node);
    } else {
      open_.back().node.children.emplace_back(std::exchange(open_.back().key, nullptr), std::move(node));
    }
    return true;
  }

  std::vector<OpenCollection> open_;
  std::string text_;
  std::size_t pos_ = 0;
};

}  // namespace

TreeNodePtr parse_json_tree(std::string_view content, bool with_positions) {
  boost::json::parse_options options;
  options.max_depth = SIZE_MAX;
  boost::json::basic_parser<JsonTreeBuilder> parser(options);
  if (with_positions) parser.handler().content = content;
  boost::json::error_code error;
  parser.write_some(false, content.data(), content.size(), error);
  return std::move(parser.handler().root);
}

}  // namespace cc
