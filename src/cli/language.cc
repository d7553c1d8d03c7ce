#include "cli/language.h"

#include <cstdint>
#include <locale>
#include <string_view>
#include <vector>

#include <boost/locale/gnu_gettext.hpp>
#include <boost/locale/message.hpp>

#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/terminal.h"
#include "embedded/translations.h"

namespace cc::cli {
namespace {

using boost::locale::message_format;
using boost::locale::gnu_gettext::messages_info;

constexpr std::string_view kCatalogExtension = ".mo";

// "zh_CN.UTF-8@pinyin" becomes "zh_CN".
std::string_view strip_encoding(std::string_view locale) {
  return locale.substr(0, locale.find_first_of(".@"));
}

bool is_utf8(std::string_view locale) {
  const std::size_t dot = locale.find('.');
  if (dot == std::string_view::npos) return true;
  const std::string_view encoding = locale.substr(dot + 1, locale.find('@') - dot - 1);
  return encoding == "UTF-8" || encoding == "utf8" || encoding == "utf-8" || encoding == "UTF8";
}

// Returns "zh_CN" for "zh_CN" and "zh"; "" if there is no catalog.
std::string find_catalog_name(std::string_view name) {
  for (const auto& [file, content] : embedded::translations) {
    const std::string_view catalog = file.substr(0, file.size() - kCatalogExtension.size());
    if (name == catalog || name == catalog.substr(0, catalog.find('_'))) return std::string(catalog);
  }
  return "";
}

std::string_view catalog_content(const std::string& language) {
  for (const auto& [file, content] : embedded::translations)
    if (file == language + std::string(kCatalogExtension)) return content;
  return "";
}

// For gettext's plural forms, only the last digits of a large number matter.
int plural_number(std::uint64_t count) {
  constexpr std::uint64_t kModulus = 1'000'000;
  return static_cast<int>(count < kModulus ? count : kModulus + count % kModulus);
}

}  // namespace

std::string detect_language(const LocaleVariables& variables) {
  const std::string& locale = !variables.lc_all.empty()        ? variables.lc_all
                              : !variables.lc_messages.empty() ? variables.lc_messages
                                                               : variables.lang;
  const std::string_view name = strip_encoding(locale);
  if (name.empty() || name == "C" || name == "POSIX" || !is_utf8(locale)) return "";
  if (variables.language.empty()) return find_catalog_name(name);
  for (const std::string_view entry : split(variables.language, ':')) {
    const std::string_view preferred = strip_encoding(entry);
    if (preferred == "en" || preferred.starts_with("en_")) return "";
    if (std::string catalog = find_catalog_name(preferred); !catalog.empty()) return catalog;
  }
  return "";
}

void set_language(const std::string& language) {
  const std::string_view content = catalog_content(language);
  if (content.empty()) return set_message_catalog({});
  messages_info info;
  info.language = language.substr(0, language.find('_'));
  info.country = language.substr(language.find('_') + 1);
  info.encoding = "UTF-8";
  info.paths = {""};
  info.domains = {messages_info::domain("config-center")};
  info.callback = [content](const std::string&, const std::string&) {
    return std::vector<char>(content.begin(), content.end());
  };
  const std::locale locale(std::locale::classic(), boost::locale::gnu_gettext::create_messages_facet<char>(info));
  const auto find = [locale](const TranslationKey& key) {
    const auto& messages = std::use_facet<message_format<char>>(locale);
    return key.plural_count ? messages.get(0, key.context, key.text, plural_number(*key.plural_count))
                            : messages.get(0, key.context, key.text);
  };
  set_message_catalog({.lookup = find});
}

void set_language_from_env() {
  set_language(detect_language({.language = getenv_or_empty("LANGUAGE"),
                                .lc_all = getenv_or_empty("LC_ALL"),
                                .lc_messages = getenv_or_empty("LC_MESSAGES"),
                                .lang = getenv_or_empty("LANG")}));
}

}  // namespace cc::cli
