// One parser per format, and what they share. Internal to this directory. The input is valid UTF-8. For any input, no
// parser recurses deeper than kMaxNestingDepth or takes more than O(n log n) time.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "documents/formats/document.h"

namespace cc {

// The limit of Document::flat_bytes, as a multiple of the text's size. Ordinary documents grow by a factor of 5 to 10.
inline constexpr std::uint64_t kMaxFlatGrowth = 16;

struct SyntaxError {
  std::size_t offset = 0;  // in bytes; content.size() means "at the end"
  LocalizedMessage message;
};
using SyntaxCheckResult = std::optional<SyntaxError>;

// Builds a Document from the nodes that a parser reports in the order of the text, and enforces the limits that all
// formats share. After an error, the parser should stop; further nodes are ignored.
class DocumentBuilder {
 public:
  // What a subtree adds to a document, for each alias that repeats it.
  struct Extent {
    std::uint64_t nodes = 0, flat_bytes = 0;
    std::size_t depth = 0;
  };
  struct Subtree {
    const DocumentNode* node = nullptr;
    Extent extent{};
  };

  explicit DocumentBuilder(Document& document);

  std::string_view content() const { return document_.content; }
  std::size_t start() const;  // the offset after the byte order mark
  Document& document() { return document_; }
  const SyntaxCheckResult& error() const { return error_; }
  void fail(std::size_t offset, LocalizedMessage message);  // the first error is kept

  // Returns a scalar node. `text` is copied unless the content has it in `range`.
  DocumentNode make_scalar(TextRange range, NodeStyle style, std::string_view text);
  // Gives a scalar node the type and the value of `scalar`.
  void resolve(DocumentNode& node, const Scalar& scalar);

  // In a map, keys and values alternate.
  Subtree add_scalar(const DocumentNode& node);
  void add_alias(const Subtree& target, TextRange range);
  void open(const DocumentNode& collection);
  // Without `end`, the collection ends with its last child.
  Subtree close(std::optional<std::size_t> end = std::nullopt);

 private:
  struct OpenCollection {
    DocumentNode node;
    std::size_t first_child = 0;  // in `children_`
    std::uint64_t path_size = 0;  // of its flat key
    std::uint64_t key_size = 0;   // of its last key
    Extent extent{};
  };

  Subtree attach(const DocumentNode& node, const Extent& extent, bool is_new);
  std::uint64_t next_path_size() const;
  bool expects_value() const;
  void check_duplicate_keys(std::span<const ChildNode> children);
  std::span<const ChildNode> apply_merge_keys(std::span<const ChildNode> children);

  Document& document_;
  const std::uint64_t max_flat_bytes_;
  std::vector<OpenCollection> open_;
  std::vector<ChildNode> children_;        // of all open collections
  std::vector<const DocumentNode*> keys_;  // reused by check_duplicate_keys()
  SyntaxCheckResult error_;
};

void parse_yaml(DocumentBuilder& builder, const ScalarResolver& resolve_scalar);
void parse_json(DocumentBuilder& builder);
void parse_toml(DocumentBuilder& builder);
void parse_properties(DocumentBuilder& builder);
void parse_env(DocumentBuilder& builder);
// `content` has no byte order mark.
SyntaxCheckResult check_xml_syntax(std::string_view content);

// Returns the errors::SyntaxError that validate_syntax() describes.
Error make_syntax_error(std::string_view content, const SyntaxError& error);

// Counted from 1, columns in code points. A line ends with \n, \r\n or \r. A byte order mark takes no column.
struct TextPosition {
  std::size_t line = 1, column = 1;
};
TextPosition offset_to_position(std::string_view content, std::size_t offset);

// All bytes of the character that begins at `offset`; empty at the end.
std::string_view character_at(std::string_view content, std::size_t offset);

// "deeper than 100 levels of nesting"
LocalizedMessage nesting_too_deep_error();

// Offset of the first control character except tab, \n and \r; npos if there is none.
std::size_t find_control_character(std::string_view content);
LocalizedMessage control_character_error(char c);

}  // namespace cc
