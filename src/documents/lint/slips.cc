// What all parsers read alike, but no author means. These rules are for all formats with keys.
#include <algorithm>
#include <cctype>
#include <utility>

#include <boost/unordered/unordered_flat_map.hpp>

#include "base/text/unicode.h"
#include "documents/keys/flat_keys.h"
#include "documents/lint/format_rules.h"

namespace cc::lint {
namespace {

const Rule kSectionIsText{"yaml-no-mapping", errors::LintSectionIsText{}, errors::FixSpaceAfterColon{}};
const Rule kEscapeInPath{"path-escape", errors::LintPath{}, errors::FixEscapeBackslash{}};
const Rule kEscapeInPropertyPath{"properties-path", kEscapeInPath.message, kEscapeInPath.suggestion};
const Rule kRepeatedVariable{"env-duplicate-key", errors::LintRepeatedKey{}, errors::FixKeepOne{}};
const Rule kRepeatedProperty{"properties-duplicate-key", kRepeatedVariable.message, kRepeatedVariable.suggestion};
const Rule kBackticks{"env-backticks", errors::LintBackticks{}, errors::FixUseQuotes{}};
const Rule kInvisibleInKey{"invisible-character", errors::LintInvisibleInKey{}, errors::FixTypeAgain{}};

class SlipFinder {
 public:
  SlipFinder(const Document& document, ProblemCollector& problems)
      : document_(document), problems_(problems), has_backslash_(document.content.contains('\\')) {}

  void check(const DocumentNode& collection) {
    for (const auto& [key, value] : collection.written_children) {
      if (key != nullptr && find_invisible_character(key->text)) problems_.add(kInvisibleInKey, key->offset);
      if (value->is_collection()) check(*value);
      if (value->kind != NodeKind::string || value->alias_target != nullptr) continue;
      if (has_backslash_) check_path(*value);
      if (document_.format == ConfigFormat::yaml && key != nullptr) check_section(*key, *value);
      if (document_.format == ConfigFormat::env && document_.slice(value->range).starts_with('`'))
        problems_.add(kBackticks, value->offset);
    }
  }

  // The other formats reject repeated keys. A variable may extend itself.
  void check_repeated_keys(const DocumentNode& root) {
    const bool is_env = document_.format == ConfigFormat::env;
    boost::unordered_flat_map<std::string_view, std::string_view> values(root.children.size());
    for (const auto& [key, value] : root.children) {
      const auto [earlier, is_new] = values.try_emplace(key->text, value->text);
      if (is_new || std::exchange(earlier->second, value->text) == value->text) continue;
      if (!is_env || !value->text.contains('$') || !value->text.contains(key->text))
        problems_.add(is_env ? kRepeatedVariable : kRepeatedProperty, key->offset);
    }
  }

 private:
  // C:\temp has a tab.
  void check_path(const DocumentNode& value) {
    const std::string_view written = document_.slice(value.range);
    const std::size_t drive = value.style == NodeStyle::quoted ? 1 : 0;
    if (written.size() < drive + 4 || std::isalpha(static_cast<unsigned char>(written[drive])) == 0 ||
        written.substr(drive + 1, 2) != ":\\" || written[drive + 3] == '\\' ||
        std::ranges::none_of(value.text, [](unsigned char c) { return c < ' '; }))
      return;
    for (std::size_t at = drive + 2; at < written.size() - 1; at = written.find('\\', at + 2)) {
      if (!std::string_view("tnrfbave0").contains(written[at + 1])) continue;
      const bool is_property = document_.format == ConfigFormat::properties;
      return problems_.add(is_property ? kEscapeInPropertyPath : kEscapeInPath, value.range.begin + at);
    }
  }

  // "port:8080" below "server:". An address such as db:5432 usually stands on the line of its key.
  void check_section(const DocumentNode& key, const DocumentNode& value) {
    constexpr std::string_view kNameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
    const std::size_t colon = value.text.find_first_not_of(kNameCharacters);
    if (value.style == NodeStyle::plain && colon != 0 && colon != std::string_view::npos && value.text[colon] == ':' &&
        !value.text.contains("://") && key.range.end < value.range.begin &&
        document_.slice({key.range.end, value.range.begin}).contains('\n'))
      problems_.add(kSectionIsText, value.range.begin);
  }

  const Document& document_;
  ProblemCollector& problems_;
  const bool has_backslash_;
};

}  // namespace

void lint_slips(const Document& document, ProblemCollector& problems) {
  SlipFinder finder(document, problems);
  for (const DocumentNode* const root : document.roots) {
    finder.check(*root);
    if (is_key_value_format(document.format)) finder.check_repeated_keys(*root);
  }
}

}  // namespace cc::lint
