#include "cli/translated.h"

#include <algorithm>
#include <utility>

#include "base/errors.h"

namespace cc::cli {
namespace {

Catalog g_catalog;

const char* found_in_catalog(const CatalogKey& key) {
  // In a catalog, "" has the description of the catalog.
  return g_catalog.find && *key.text != '\0' ? g_catalog.find(key) : nullptr;
}

// Errors quote the operating system, which speaks English here.
void translate_system_texts(boost::json::value& value) {
  if (value.is_string()) value = translated_word("system", std::string(value.get_string()));
  if (value.is_array()) std::ranges::for_each(value.get_array(), translate_system_texts);
  if (!value.is_object()) return;
  for (auto& member : value.get_object())
    translate_system_texts(member.value());
}

}  // namespace

void use_catalog(Catalog catalog) {
  g_catalog = std::move(catalog);
}

std::string translation_of(const std::string& text) {
  const char* const found = found_in_catalog({.text = text.c_str()});
  return found != nullptr ? found : text;
}

std::string plural_translation_of(std::uint64_t count, const std::string& one, const std::string& many) {
  const char* const found = found_in_catalog({.text = one.c_str(), .count = count});
  if (found != nullptr) return found;
  return count == 1 ? one : many;
}

std::string translated_word(const char* context, const std::string& word) {
  const char* const found = found_in_catalog({.text = word.c_str(), .context = context});
  return found != nullptr ? found : word;
}

std::string translated_error(const Error& error) {
  // In English the server's own words are best: it may be newer than this program.
  if (!g_catalog.find) return error.message;
  Error shown = error;
  for (auto& member : shown.values)
    translate_system_texts(member.value());
  return sentence_of(shown, ErrorLanguage::chinese);
}

std::string translated_phrase(const ErrorValue& phrase) {
  return translated_error(errors::Other{.text = phrase});
}

std::vector<std::string> columns(std::initializer_list<std::string_view> titles) {
  std::vector<std::string> out;
  for (const std::string_view title : titles)
    out.push_back(translation_of(std::string(title)));
  return out;
}

}  // namespace cc::cli
