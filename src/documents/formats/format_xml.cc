// Expat checks that the document is well-formed. This file adds our own rules (depth, entities, encoding), and says
// what to do where Expat only says "invalid token". No entity can be declared, so none is ever expanded or loaded.
#include <algorithm>
#include <array>
#include <memory>
#include <new>
#include <utility>
#include <vector>

#include <expat.h>

#include "base/text/text.h"
#include "documents/formats/errors.h"
#include "documents/formats/format_check.h"

namespace cc {
namespace {

class XmlChecker {
 public:
  explicit XmlChecker(std::string_view content) : content_(content) {
    if (!parser_) throw std::bad_alloc();
  }

  SyntaxCheckResult run() {
    XML_Parser parser = parser_.get();
    XML_SetUserData(parser, this);
    XML_SetXmlDeclHandler(parser, [](void* self, const char* version, const char* encoding, int) {
      from_user_data(self).on_declaration(version, encoding != nullptr ? encoding : "UTF-8");
    });
    XML_SetStartDoctypeDeclHandler(parser, [](void* self, const char*, const char*, const char*, int has_subset) {
      if (has_subset != 0)
        from_user_data(self).stop(SyntaxError{from_user_data(self).offset(), errors::XmlInternalSubset{}});
    });
    XML_SetElementHandler(
        parser, [](void* self, const char*, const char**) { from_user_data(self).on_start_tag(); },
        [](void* self, const char*) { from_user_data(self).open_.pop_back(); });
    XML_SetSkippedEntityHandler(parser, [](void* self, const char*, int) { from_user_data(self).check_entities(); });
    // Expat counts in int.
    constexpr std::size_t kMaxChunk = 256 * 1024 * 1024;
    for (std::string_view rest = content_;;) {
      const std::string_view chunk = rest.substr(0, kMaxChunk);
      rest.remove_prefix(chunk.size());
      if (XML_Parse(parser, chunk.data(), static_cast<int>(chunk.size()), rest.empty() ? 1 : 0) != XML_STATUS_OK)
        return error_ ? error_ : explain(XML_GetErrorCode(parser), offset());
      if (rest.empty()) return error_;
    }
  }

 private:
  static XmlChecker& from_user_data(void* self) { return *static_cast<XmlChecker*>(self); }

  // Of the current event, or of the error.
  std::size_t offset() const {
    const XML_Index pos = XML_GetCurrentByteIndex(parser_.get());
    return std::min(static_cast<std::size_t>(std::max<XML_Index>(pos, 0)), content_.size());
  }

  std::string_view name_at(std::size_t pos) const {
    const std::string_view rest = content_.substr(pos);
    return rest.substr(0, rest.find_first_of(" \t\r\n=/>;", rest.starts_with("</") ? 2 : 1));
  }

  void stop(SyntaxCheckResult error) {
    if (!error || error_) return;
    error_ = std::move(error);
    XML_StopParser(parser_.get(), XML_FALSE);
  }

  void on_declaration(std::string_view version, std::string_view encoding) {
    if (!version.starts_with("1.")) stop(SyntaxError{0, errors::XmlMalformedDeclaration{}});
    if (equals_ignore_case(encoding, "UTF-8")) return;
    // An encoding that extends ASCII reads plain ASCII correctly; with any other, clients would read a different text.
    const std::string_view family = encoding.substr(0, 3);
    if (equals_ignore_case(family, "UTF") || equals_ignore_case(family, "UCS") ||
        std::ranges::any_of(content_, [](char c) { return static_cast<unsigned char>(c) >= 0x80; }))
      stop(SyntaxError{0, errors::XmlWrongEncoding{.encoding = encoding}});
  }

  void on_start_tag() {
    open_.push_back(offset());
    if (open_.size() > kMaxNestingDepth) stop(SyntaxError{offset(), nesting_too_deep_error()});
    check_entities();
  }

  // After a DOCTYPE Expat skips unknown entities, since the DTD may declare them; in an attribute without any event.
  void check_entities() {
    stop(find_unknown_entity(offset(), static_cast<std::size_t>(XML_GetCurrentByteCount(parser_.get()))));
  }

  SyntaxCheckResult find_unknown_entity(std::size_t begin, std::size_t size) const {
    constexpr std::array<std::string_view, 5> kPredefinedEntities{"amp", "lt", "gt", "quot", "apos"};
    const std::string_view text = content_.substr(begin, size);
    for (std::size_t pos = text.find('&'); pos != std::string_view::npos; pos = text.find('&', pos + 1)) {
      const std::string_view name = name_at(begin + pos + 1);
      if (!name.starts_with('#') && std::ranges::find(kPredefinedEntities, name) == kPredefinedEntities.end())
        return SyntaxError{begin + pos, errors::XmlUnknownEntity{.name = name}};
    }
    return std::nullopt;
  }

  SyntaxError explain(XML_Error error, std::size_t pos) const {
    switch (error) {
      case XML_ERROR_NO_ELEMENTS:
        if (open_.empty()) return {content_.size(), errors::XmlNoRoot{}};
        return {open_.back(), errors::XmlUnclosedElement{.name = name_at(open_.back() + 1)}};
      case XML_ERROR_TAG_MISMATCH:
        return {pos - 2, errors::XmlMismatchedEndTag{.name = name_at(pos),
                                                     .open = name_at(open_.back() + 1),
                                                     .first_line = offset_to_position(content_, open_.back()).line}};
      case XML_ERROR_UNCLOSED_TOKEN:
        return {pos, errors::XmlUnclosedMarkup{.start = name_at(pos)}};
      case XML_ERROR_UNCLOSED_CDATA_SECTION:
        return {pos, errors::XmlUnclosedCdata{}};
      case XML_ERROR_JUNK_AFTER_DOC_ELEMENT:
        return {pos, errors::XmlContentAfterRoot{}};
      case XML_ERROR_DUPLICATE_ATTRIBUTE:
        return {pos, errors::XmlDuplicateAttribute{.name = name_at(pos)}};
      case XML_ERROR_BAD_CHAR_REF:
        return {pos, errors::XmlForbiddenReference{}};
      case XML_ERROR_XML_DECL:
        return {0, errors::XmlMalformedDeclaration{}};
      case XML_ERROR_MISPLACED_XML_PI:
        return {pos, errors::XmlMisplacedDeclaration{}};
      case XML_ERROR_SYNTAX:
        return {pos, errors::XmlInvalidProlog{.found = name_at(pos)}};
      case XML_ERROR_INVALID_TOKEN:
        return explain_invalid_token(pos);
      case XML_ERROR_UNDEFINED_ENTITY:
        if (SyntaxCheckResult unknown = find_unknown_entity(pos, std::string_view::npos)) return *unknown;
        break;
      default:
        break;
    }
    return {pos, errors::SyntaxByParser{.text = XML_ErrorString(error)}};
  }

  // `pos`: the first character that cannot continue the token.
  SyntaxError explain_invalid_token(std::size_t pos) const {
    const std::string_view before = content_.substr(0, pos), found = character_at(content_, pos);
    if (equals_ignore_case(before.substr(std::min(before.rfind('<'), pos)), "<?xml"))
      return {before.rfind('<'), errors::XmlMisplacedDeclaration{}};
    if (before.ends_with("--")) return {pos - 2, errors::XmlHyphensInComment{}};
    if (before.ends_with("]]") && found == ">") return {pos - 2, errors::XmlCdataEndInText{}};
    const std::size_t start = before.find_last_of("&;<>\"' \t\r\n");
    if (start != std::string_view::npos && before[start] == '&') return {start, errors::XmlBareAmpersand{}};
    return {pos, errors::XmlUnexpectedInTag{.found = found}};
  }

  std::string_view content_;
  // With this encoding Expat ignores the declared one.
  std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser_{XML_ParserCreate("UTF-8"), XML_ParserFree};
  std::vector<std::size_t> open_;  // offsets of the start tags
  SyntaxCheckResult error_;
};

}  // namespace

SyntaxCheckResult check_xml_syntax(std::string_view content) {
  // These characters are invisible, so they are named. Expat would also take U+0000 for a sign of UTF-16.
  if (const std::size_t pos = find_control_character(content); pos != std::string_view::npos && content[pos] != 0x7F) {
    return SyntaxError{pos, control_character_error(content[pos])};
  }
  if (const std::size_t pos = std::min(content.find("\xEF\xBF\xBE"), content.find("\xEF\xBF\xBF"));
      pos != std::string_view::npos) {
    return SyntaxError{pos, errors::XmlForbiddenCharacter{}};
  }
  // Also a second byte order mark, which Expat would skip.
  if (const std::size_t pos = content.find_first_not_of(" \t\r\n");
      pos != std::string_view::npos && content[pos] != '<') {
    return SyntaxError{pos, errors::XmlTextBeforeRoot{}};
  }
  return XmlChecker(content).run();
}

}  // namespace cc
