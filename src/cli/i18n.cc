#include "cli/i18n.h"

#include <algorithm>
#include <utility>

#include "base/errors.h"

namespace cc::cli {
namespace {

MessageCatalog g_catalog;
std::function<Error(Error)> g_error_rewriter;

const char* find_translation(const TranslationKey& key) {
  // gettext stores the catalog's metadata under the empty key.
  return g_catalog.lookup && *key.text != '\0' ? g_catalog.lookup(key) : nullptr;
}

// Errors quote the operating system, which speaks English here.
void translate_system_texts(boost::json::value& value) {
  if (value.is_string()) value = translate_term("system", std::string(value.get_string()));
  if (value.is_array()) std::ranges::for_each(value.get_array(), translate_system_texts);
  if (!value.is_object()) return;
  for (auto& member : value.get_object())
    translate_system_texts(member.value());
}

}  // namespace

void set_message_catalog(MessageCatalog catalog) {
  g_catalog = std::move(catalog);
}

std::string translate(const std::string& text) {
  const char* const found = find_translation({.text = text.c_str()});
  return found != nullptr ? found : text;
}

std::string translate_plural(std::uint64_t count, const std::string& singular_text, const std::string& plural_text) {
  const char* const found = find_translation({.text = singular_text.c_str(), .plural_count = count});
  if (found != nullptr) return found;
  return count == 1 ? singular_text : plural_text;
}

std::string translate_term(const char* context, const std::string& term) {
  const char* const found = find_translation({.text = term.c_str(), .context = context});
  return found != nullptr ? found : term;
}

void set_error_rewriter(std::function<Error(Error)> rewriter) {
  g_error_rewriter = std::move(rewriter);
}

std::string localize_error(const Error& error) {
  Error localized = g_error_rewriter ? g_error_rewriter(error) : error;
  // In English the server's own words are best: it may be newer than this program.
  if (!g_catalog.lookup) return localized.message;
  for (auto& member : localized.values)
    translate_system_texts(member.value());
  return format_message(localized, MessageLanguage::chinese);
}

std::string localize_message(const MessageArg& message) {
  return localize_error(errors::Other{.text = message});
}

std::vector<std::string> translate_table_headers(std::initializer_list<std::string_view> headers) {
  std::vector<std::string> out;
  for (const std::string_view title : headers)
    out.push_back(translate(std::string(title)));
  return out;
}

}  // namespace cc::cli
