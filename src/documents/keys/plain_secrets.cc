#include "documents/keys/plain_secrets.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text/text.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/text_values.h"
#include "documents/keys/value_kind.h"

namespace cc {
namespace {

// Values of such keys differ between environments like secrets, but anybody may know them.
constexpr std::string_view kWordsOfPublicValues =
    "ca cert certificate crt fingerprint thumbprint public publickey existing pull hash encrypted";
// Other keys are mostly names, such as topologyKey.
constexpr std::string_view kWordsBeforeSecretKey =
    "api access app auth secret private signing sign encryption encrypt aes jwt license master";

bool has_private_key(std::string_view text) {
  return text.contains("-----BEGIN ") && text.contains("PRIVATE KEY") && !text.contains("ENCRYPTED");
}

// A path, a variable, a hash, or a text that stands in for the value.
bool refers_to_secret(std::string_view value) {
  return value.find_first_not_of("*xX.") == std::string_view::npos || value.starts_with('/') ||
         value.starts_with("./") || value.starts_with("classpath:") || value.starts_with("file:") ||
         (value.starts_with("$2") && value.find('$', 1) == 3) || value.starts_with("$(") ||
         (value.starts_with('<') && value.ends_with('>')) ||
         (value.starts_with('$') &&
          std::ranges::all_of(value.substr(1), [](char c) { return c == '_' || c != lower(c); }));
}

std::string without_placeholders(std::string_view value) {
  std::string rest;
  while (!value.empty()) {
    const std::string_view end = value.starts_with("${") ? "}" : value.starts_with("{{") ? "}}" : "";
    if (end.empty()) rest += value.front();
    value.remove_prefix(end.empty() ? 1 : std::min(value.find(end), value.size() - end.size()) + end.size());
  }
  return rest;
}

bool is_readable_secret(std::string_view key, std::string_view value) {
  value = trim(value);
  if (value.contains("-----BEGIN ")) return has_private_key(value);
  // The default of "${DB_PASSWORD:secret}" can be read, too.
  if (const std::size_t colon = value.find(':');
      value.starts_with("${") && colon != std::string_view::npos && value.find('}') == value.size() - 1) {
    value = value.substr(colon + 1, value.size() - colon - 2);
    if (value.starts_with('?')) return false;
    if (value.starts_with('-')) value.remove_prefix(1);
  }
  // "postgres://shop:secret@${HOST}" has a password all the same.
  if (value.contains("${") || value.contains("{{")) return is_plain_secret("", trim(without_placeholders(value)));
  if (refers_to_secret(value) || !is_plain_secret(key, value)) return false;
  const std::vector<std::string> words = words_of_key(key.substr(key.rfind('.') + 1));
  const auto is_public = [](const std::string& word) { return is_word_in(word, kWordsOfPublicValues); };
  if (!words.empty() && !is_word_in(words.back(), "password passphrase") && std::ranges::any_of(words, is_public))
    return false;
  if (words.empty() || !is_word_in(words.back(), "key keys")) return true;
  const std::vector<std::string> all = words_of_key(key);
  return (all.size() > 1 && is_word_in(all[all.size() - 2], kWordsBeforeSecretKey)) || is_plain_secret("", value);
}

void find_in_flat_keys(Format format, std::string_view content, std::vector<TextMatch>& found) {
  for (const FlatDocument& document : flatten_with_lines(format, content).value_or(FlatDocuments())) {
    const ValuesByKey values = values_by_key(document.keys);
    for (std::size_t i = 0; i < document.keys.size() && found.size() < kMaxPlainSecrets; ++i) {
      const FlatKey& named = document.keys[i];
      if (is_readable_secret(name_for_judging(values, named.key), named.value))
        found.push_back({.line = document.lines[i], .text = {}, .key = named.key});
    }
  }
}

void find_in_text(Format format, std::string_view content, std::vector<TextMatch>& found) {
  const std::vector<TextValue> values = values_in_text(format, content);
  auto value = values.begin();
  std::size_t number = 0;
  bool is_in_pem = false;
  for (const std::string_view line : split(content, '\n')) {
    if (found.size() == kMaxPlainSecrets) return;
    TextMatch match{.line = ++number, .text = {}, .key = {}};
    bool is_secret = has_private_key(line) || (line.contains("://") && line.contains('@') && is_plain_secret("", line));
    is_in_pem = (is_in_pem || line.contains("-----BEGIN ")) && !line.contains("-----END ");
    for (; value != values.end() && value->written.data() <= line.data() + line.size(); ++value) {
      if (is_in_pem || !match.key.empty() || !is_readable_secret(value->scope + value->name, value->value)) continue;
      is_secret = true;
      // What looks like a name can be a part of the secret.
      if (value->name != kUnnamedLine && !is_plain_secret("", value->name)) match.key = value->name;
    }
    if (is_secret) found.push_back(std::move(match));
  }
}

}  // namespace

std::vector<TextMatch> plain_secrets_in(Format format, std::string_view content) {
  std::vector<TextMatch> found;
  if (has_flat_keys(format)) {
    find_in_flat_keys(format, content, found);
  } else {
    find_in_text(format, content, found);
  }
  std::ranges::stable_sort(found, {}, &TextMatch::line);
  return found;
}

}  // namespace cc
