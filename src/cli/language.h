// Selects the language from the environment, and its catalog from po/*.po, which are embedded in the program.
#pragma once

#include <string>

namespace cc::cli {

// The locale's environment variables. Unset ones are empty.
struct LocaleVariables {
  std::string language, lc_all, lc_messages, lang;  // LANGUAGE, LC_ALL, LC_MESSAGES, LANG
};

// Returns the name of a catalog, "zh_CN", or "" for English. Uses the variables like gettext. The locale need not be
// installed, so this also works in containers. Locales with another encoding than UTF-8 get English.
std::string detect_language(const LocaleVariables& variables);

// Selects the language of tr(): "zh_CN", or "" for English.
void set_language(const std::string& language);

void set_language_from_env();

}  // namespace cc::cli
