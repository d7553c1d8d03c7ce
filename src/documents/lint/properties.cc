// Properties files: text that java.util.Properties and Spring Boot read in an unexpected way. Keys and the
// starts of values come from the document. Comments and the ends of lines are not in it, and are found in the text.
#include <algorithm>
#include <charconv>
#include <cstdint>
#include <vector>

#include "documents/lint/format_rules.h"
#include "documents/lint/spring_key.h"

namespace cc::lint {
namespace {

const Rule kNoKey{"properties-no-key", errors::LintNoKey{}, errors::FixAddKey{}, {{"spring-boot", errors::AsAbsent{}}}};
const Rule kTrailingWhitespace{"properties-trailing-blank", errors::LintTrailingBlank{},
                               errors::FixRemoveOrEscapeSpace{}};
const Rule kUrlKey{"properties-url-key", errors::LintUrlKey{}, errors::FixEscapeColon{}};
const Rule kPathEnd{"properties-path-end", errors::LintPathEnd{}, errors::FixEscapeBackslash{}};
const Rule kCommentInside{"properties-comment-inside", errors::LintCommentInside{}, errors::FixMoveComment{}};
const Rule kDocuments{"properties-documents",
                      errors::LintSeparator{},
                      errors::FixSplitDocuments{},
                      {{"java-properties", errors::AsComment{}}}};
const Rule kNoSeparator{"properties-no-separator",
                        errors::LintNoSeparator{},
                        errors::FixSeparatorAlone{},
                        {{"spring-boot", errors::AsComment{}}}};
const Rule kBrackets{"properties-brackets",
                     errors::LintBrackets{},
                     errors::FixUseIndexes{},
                     {{"spring-boot", errors::AsReplacingList{}}}};
const Rule kNotAscii{"properties-not-ascii",
                     errors::LintNotAscii{},
                     errors::FixEscapeUnicode{},
                     {{"spring-boot", errors::AsGarbled{}},
                      {"java-properties", errors::AsGarbledInStream{}},
                      {"jackson-properties", errors::AsGarbledInBytes{}}}};

const Rule kParentKey{"properties-parent-key",
                      errors::LintParentKey{},
                      errors::FixRenameOne{},
                      {{"typesafe-config", errors::AsNoValue{}}, {"jackson-properties", errors::AsNestedValue{}}}};
// log and log[0]. Typesafe Config has no lists in properties.
const Rule kListParent{
    kParentKey.code, errors::LintListParent{}, kParentKey.suggestion, {{"jackson-properties", errors::AsFirstItem{}}}};

const Rule kListGap{
    "spring-list-gap", errors::LintListGap{}, errors::FixCloseGap{}, {{"spring-boot", errors::AsInvalidList{}}}};

constexpr std::uint64_t kFnvOffsetBasis = 0xCBF29CE484222325;

bool is_blank(char c) {
  return c == ' ' || c == '\t' || c == '\f';
}

bool is_ascii_text(std::string_view text) {
  unsigned char bits = 0;
  for (const char c : text)
    bits |= static_cast<unsigned char>(c);
  return bits < 0x80;
}

class PropertiesLinter {
 public:
  PropertiesLinter(const Document& document, ProblemCollector& problems)
      : problems_(problems),
        content_(problems.content()),
        reads_tree_(problems.has_matching_quirk(kParentKey)),
        has_cr_(content_.contains('\r')),
        is_ascii_(is_ascii_text(content_)) {
    for (const DocumentNode* root : document.roots)
      entries_.insert(entries_.end(), root->children.begin(), root->children.end());
  }

  void run() {
    while (pos_ < content_.size()) {
      const std::size_t line = pos_;
      const std::size_t first = std::min(content_.find_first_not_of(" \t\f", line), content_.size());
      const std::size_t end = line_end(first);
      if (first == end) {
        after_comment_ = false;
      } else if (content_[first] == '#' || content_[first] == '!') {
        check_comment(line, first, end);
      } else {
        check_property(first);
        after_comment_ = false;
        continue;
      }
      pos_ = after_line(end);
    }
    check_index_gaps();
    check_parent_keys();
  }

 private:
  // Values of keys that are also the beginning of others: log and log.level. #--- is a comment for these parsers.
  void check_parent_keys() {
    std::ranges::sort(parents_);
    std::ranges::sort(lists_);
    for (const Key& key : values_) {
      if (std::ranges::binary_search(parents_, key.first)) {
        problems_.add(kParentKey, key.second);
      } else if (std::ranges::binary_search(lists_, key.first)) {
        problems_.add(kListParent, key.second);
      }
    }
  }

  // Missing indexes: p[0] and p[2], or only p[1]. Larger gaps are keys of a Map: status[404].
  void check_index_gaps() {
    std::ranges::sort(items_);
    for (std::size_t i = 0; i < items_.size(); ++i) {
      const bool is_first = i == 0 || items_[i - 1].list != items_[i].list;
      const std::uint32_t expected = is_first ? 0 : items_[i - 1].number + 1;
      if (items_[i].number == expected + 1) problems_.add(kListGap, items_[i].offset);
    }
    items_.clear();
  }

  std::size_t line_end(std::size_t pos) const {
    return std::min(has_cr_ ? content_.find_first_of("\r\n", pos) : content_.find('\n', pos), content_.size());
  }
  std::size_t after_line(std::size_t end) const { return end + (content_.substr(end).starts_with("\r\n") ? 2 : 1); }

  void check_comment(std::size_t line, std::size_t first, std::size_t end) {
    const std::string_view text = content_.substr(first + 1, end - first - 1);
    const bool was_after_comment = std::exchange(after_comment_, true);
    if (first != line || !text.starts_with("---") || text.starts_with("----")) return;
    const std::size_t next = after_line(end);
    const bool is_before_comment = next < content_.size() && (content_[next] == '#' || content_[next] == '!');
    if (text.find_first_not_of(" \t", 3) != std::string_view::npos || was_after_comment || is_before_comment) {
      problems_.add(kNoSeparator, first);
    } else {
      problems_.add(kDocuments, first);
      check_index_gaps();
    }
  }

  // A property with its continuation lines.
  void check_property(std::size_t start) {
    while (next_entry_ < entries_.size() && entries_[next_entry_].key->offset < start)
      ++next_entry_;
    if (next_entry_ == entries_.size() || entries_[next_entry_].key->offset != start) {
      if (content_[start] == '=' || content_[start] == ':') problems_.add(kNoKey, start);
      return check_lines(start, std::min(content_.find_first_not_of(" \t\f", start + 1), content_.size()));
    }
    const auto [key, value] = entries_[next_entry_];
    const std::string_view written = content_.substr(start, key->range.size());
    if (const std::size_t separator = value->range.begin - 1;
        separator >= key->range.end && content_.substr(separator).starts_with("://"))
      problems_.add(kUrlKey, separator);
    if (written.ends_with("[]")) problems_.add(kBrackets, start);
    lint_spring_key(problems_, written, start);
    record_key(written.ends_with("[]") ? written : key->text, start);
    check_lines(start, value->range.begin);
  }

  void record_key(std::string_view key, std::size_t start) {
    if (!reads_tree_ && !key.contains('[')) return;
    std::uint64_t hash = kFnvOffsetBasis;  // of the key up to `pos`, so that a key with many parts takes one pass
    for (std::size_t pos = 0; pos < key.size(); ++pos) {
      if (key[pos] == '[') record_item(hash, key.substr(pos + 1), start);
      if (key[pos] == '.' && reads_tree_) parents_.push_back(hash);
      hash = (hash ^ static_cast<unsigned char>(key[pos])) * 0x100000001B3;
    }
    if (reads_tree_) values_.emplace_back(hash, start);
  }

  // `index`: the key after the opening bracket.
  void record_item(std::uint64_t list, std::string_view index, std::size_t start) {
    std::uint32_t number = 0;
    const char* const end = index.data() + index.size();
    const auto [last, error] = std::from_chars(index.data(), index.data() + index.size(), number);
    if (error != std::errc() || last == end || *last != ']') return;
    items_.push_back({list, number, start});
    if (reads_tree_) lists_.push_back(list);
  }

  void check_lines(std::size_t start, std::size_t value) {
    const std::string_view rest = content_.substr(value);
    const bool is_path = rest.size() > 3 && rest.substr(1, 2) == ":\\" && value < line_end(start) &&
                         std::isalpha(static_cast<unsigned char>(rest[0])) != 0 && rest[3] != '\\';
    bool is_first = true;
    for (std::size_t line = start;; is_first = false) {
      const std::size_t end = line_end(line);
      const std::string_view text = content_.substr(line, end - line);
      if (!is_ascii_) {  // reported only once
        const auto other = std::ranges::find_if(text, [](char c) { return static_cast<unsigned char>(c) >= 0x80; });
        is_ascii_ = other != text.end();
        if (is_ascii_) problems_.add(kNotAscii, line + static_cast<std::size_t>(other - text.begin()));
      }
      if (!is_first && text.starts_with('#')) problems_.add(kCommentInside, line);
      const std::size_t last = text.find_last_not_of('\\');
      const std::size_t backslashes = text.size() - (last == std::string_view::npos ? 0 : last + 1);
      pos_ = after_line(end);
      if (backslashes % 2 == 1 && pos_ < content_.size()) {
        if (is_path && is_first) return report_path_continuation(end);
        line = std::min(content_.find_first_not_of(" \t\f", pos_), content_.size());
        continue;
      }
      if (!text.empty() && is_blank(text.back()) && end > value && !text.ends_with("\\ ")) {
        const std::size_t whitespace_start = line + text.find_last_not_of(" \t\f") + 1;
        problems_.add(kTrailingWhitespace, whitespace_start);
      }
      return;
    }
  }

  void report_path_continuation(std::size_t end) {
    problems_.add(kPathEnd, end - 1);
    pos_ = after_line(line_end(pos_));
  }

  ProblemCollector& problems_;
  std::string_view content_;
  bool reads_tree_, has_cr_, is_ascii_;
  std::vector<ChildNode> entries_;  // of all documents
  std::size_t pos_ = 0, next_entry_ = 0;
  bool after_comment_ = false;
  using Key = std::pair<std::uint64_t, std::size_t>;  // hash, offset
  std::vector<Key> values_;                           // of all documents, if `reads_tree_`
  std::vector<std::uint64_t> parents_;                // hashes of what stands before a dot, if `reads_tree_`
  std::vector<std::uint64_t> lists_;                  // and before [0]
  struct Item {
    std::uint64_t list;  // hash of the list's name
    std::uint32_t number;
    std::size_t offset;
    auto operator<=>(const Item&) const = default;
  };
  std::vector<Item> items_;
};

}  // namespace

void lint_properties(const Document& document, ProblemCollector& problems) {
  PropertiesLinter(document, problems).run();
}

}  // namespace cc::lint
