#include "documents/search/plaintext_secrets.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text/text.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/text_values.h"
#include "documents/keys/value_kind.h"
#include "documents/keys/verbatim_keys.h"

namespace cc {
namespace {

// Values of such keys differ between environments like secrets, but anybody may know them.
constexpr std::string_view kPublicValueWords =
    "ca cert certificate crt fingerprint thumbprint public publickey pub known existing pull hash encrypted checksum";
// Keys that end with these describe something, also in a map of credentials, and also if their values are generated.
constexpr std::string_view kDescriptiveWords = "name username user id uid ref type kind provider namespace";
// Other keys are mostly names, such as topologyKey.
constexpr std::string_view kWordsBeforeSecretKey =
    "api access app auth secret private signing sign encryption encrypt aes jwt license master cipher hmac mch";
// In clientSecret, the value is the secret. In tlsSecret, it is the name of a Secret of Kubernetes with these contents.
constexpr std::string_view kWordsBeforeSecretValue =
    "client app api access key jwt token auth oauth cookie session signing shared hmac webhook consumer encryption";
constexpr std::string_view kWordsBeforeSecretName =
    "tls ssl cert certs chain keystore truststore jks config configuration env vars from existing password passwords "
    "credential credentials";
constexpr std::string_view kReferencedFileExtensions = "json yaml yml conf txt pem crt key jks p12";
// References of secret stores, and placeholders of tools that fill in a file; "..." stands for any text.
constexpr std::string_view kReferencePatterns =
    R"(./... ../... ~/... classpath:... file:... FILE:... env:... vault:... arn:... $(... $__... #{...} ((...)) <...> @...@ )"
    R"(%...% %(...)s __...__ @Microsoft.KeyVault(... {vault}... {env:...} {bcrypt}... {pbkdf2}... {SSHA}... $argon2...)";

bool has_private_key(std::string_view text) {
  return text.contains("-----BEGIN ") && text.contains("PRIVATE KEY") && !text.contains("ENCRYPTED");
}

bool matches_reference_pattern(std::string_view value) {
  static const std::vector<std::string_view> forms = split(kReferencePatterns, ' ');
  return std::ranges::any_of(forms, [&](std::string_view form) {
    const std::size_t any = form.rfind("...");
    return value.starts_with(form.substr(0, any)) && value.ends_with(form.substr(any + 3));
  });
}

// A path, a variable, a hash, or a text that stands in for the value.
bool refers_to_secret(std::string_view value) {
  const std::string_view hash = value.substr(value.find(':') + 1);     // also after the user, as in htpasswd
  if (value.starts_with('/')) return !is_plaintext_secret("", value);  // Base64 can begin like a path
  return value.find_first_not_of("*xX.") == std::string_view::npos || value.contains("****") ||
         is_in_word_list(value, "none null") || matches_reference_pattern(value) ||
         (hash.starts_with("$2") && hash.find('$', 1) == 3) ||
         (value.starts_with('$') &&
          std::ranges::all_of(value.substr(1), [](char c) { return c == '_' || c != to_ascii_lower(c); }));
}

// The length of the placeholder at the start of the text; 0: there is none.
std::size_t placeholder_length(std::string_view text) {
  const std::string_view end = text.starts_with("${") ? "}" : text.starts_with("{{") ? "}}" : "";
  if (end.empty()) return 0;
  std::size_t at = text.find(end);
  const bool prints_another = end.size() == 2 && at != std::string_view::npos && text.substr(2, at - 2).contains("{{");
  if (prints_another) at = text.find(end, at + end.size());
  return std::min(at, text.size() - end.size()) + end.size();
}

// Without placeholders, and without the values of pairs that refer to a secret: "-Dkey=/etc/key PASSWORD=$PASSWORD".
std::string strip_references(std::string_view value) {
  std::string rest;
  while (!value.empty()) {
    if (const std::size_t length = placeholder_length(value); length != 0) {
      value.remove_prefix(length);
      continue;
    }
    rest += value.front();
    value.remove_prefix(1);
    if (rest.back() != '=') continue;
    std::string_view inner = value.substr(0, value.find_first_of(" \n;&="));
    inner = inner.substr(0, std::min(inner.find("${"), inner.find("{{")));
    if (inner.empty() || !refers_to_secret(inner)) continue;
    value.remove_prefix(inner.size());
    rest += '\n';  // the next word is not the value
  }
  return rest;
}

// Whether the value names a Secret of Kubernetes, or an entry of one: `tlsSecret: shop-tls`, `configSecret.key: main`.
bool is_kubernetes_secret_name(std::string_view key, std::string_view value) {
  if (value.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-._") != std::string_view::npos ||
      key.starts_with("data.") || key.starts_with("stringData."))
    return false;
  if (value.contains('.') && is_in_word_list(value.substr(value.rfind('.') + 1), kReferencedFileExtensions))
    return true;
  if (key.ends_with(']')) return key.substr(0, key.rfind('[')).ends_with("secrets");
  if (key.ends_with("tls.secret") || key.ends_with("Certs.secret")) return true;
  if (key.ends_with(".key")) key.remove_suffix(4);
  if (key.ends_with("privateKeySecret")) return true;
  std::vector<std::string> words = split_key_words(key.substr(key.rfind('.') + 1));
  if (!words.empty() && words.back() == "key") words.pop_back();
  if (words.size() < 2 || words.back() != "secret") return false;
  const std::string& before = words[words.size() - 2];
  return is_in_word_list(before, kWordsBeforeSecretName) ||
         (key.ends_with("Secret") && value.contains('-') && !is_in_word_list(before, kWordsBeforeSecretValue));
}

// A text for users, as in `login.password=Enter your password`.
bool is_prompt_text(const std::string& last_word, std::string_view value) {
  constexpr unsigned char kIdeographLeadByte = 0xe3;
  return static_cast<unsigned char>(value.front()) >= kIdeographLeadByte ||
         (value.contains(' ') && !value.contains('\n') && std::ranges::count(split_key_words(value), last_word) != 0);
}

// Whether a key that looks like that of a secret has something else. requires: the value alone looks like no secret
bool is_secret_metadata(std::string_view key, std::string_view value) {
  const std::vector<std::string> words = split_key_words(key);
  if (words.empty()) return false;
  if (value.contains("://") || is_kubernetes_secret_name(key, value) || is_prompt_text(words.back(), value))
    return true;
  return is_in_word_list(words.back(), "key keys") &&
         (words.size() == 1 || !is_in_word_list(words[words.size() - 2], kWordsBeforeSecretKey));
}

// In an ExternalSecret and in values of Helm, secretKey names an entry of the Secret that is named beside it.
bool is_secret_entry_name(const KeyIndex& values, std::string_view key) {
  constexpr std::string_view kName = "secretKey";
  if (!key.ends_with(kName)) return false;
  const std::string parent(key.substr(0, key.size() - kName.size()));
  return values.find(parent + "secretName") != nullptr || values.find(parent + "remoteRef.key") != nullptr;
}

void find_in_flat_keys(ConfigFormat format, std::string_view content, std::vector<TextMatch>& found) {
  const VerbatimFlatConfig written = flatten_verbatim(format, content).value_or(VerbatimFlatConfig());
  for (const FlatDocument& document : written.documents) {
    const KeyIndex values(document.keys);
    for (std::size_t i = 0; i < document.keys.size() && found.size() < kMaxPlaintextSecretMatches; ++i) {
      const std::string &key = document.keys[i].key, &value = document.keys[i].value;
      // With a tag, such as `!secret db`, the value is the argument of a function.
      if (document.keys[i].type != FlatValueType::text && value.starts_with('!')) continue;
      if (!should_report_as_secret(effective_key_name(values, key), value) || is_secret_entry_name(values, key))
        continue;
      // A map can have tokens as its keys.
      const bool shows_secret = is_plaintext_secret("", key.substr(key.rfind('.') + 1));
      found.push_back({.line = document.line_numbers[i], .text = {}, .key = shows_secret ? "" : key});
    }
  }
}

void find_in_text(ConfigFormat format, std::string_view content, std::vector<TextMatch>& found) {
  const std::vector<TextAssignment> values = extract_text_assignments(format, content);
  auto value = values.begin();
  std::size_t number = 0;
  bool is_in_pem = false;
  for (const std::string_view line : split(content, '\n')) {
    if (found.size() == kMaxPlaintextSecretMatches) return;
    TextMatch match{.line = ++number, .text = {}, .key = {}};
    bool is_secret =
        has_private_key(line) || (line.contains("://") && line.contains('@') && is_plaintext_secret("", line));
    is_in_pem = (is_in_pem || line.contains("-----BEGIN ")) && !line.contains("-----END ");
    for (; value != values.end() && value->raw_value.data() <= line.data() + line.size(); ++value) {
      if (is_in_pem || !match.key.empty() || !should_report_as_secret(value->parent_path + value->name, value->value))
        continue;
      is_secret = true;
      // What looks like a name can be a part of the secret.
      if (value->name != kValueOnlyLineKey && !is_plaintext_secret("", value->name)) match.key = value->name;
    }
    if (is_secret) found.push_back(std::move(match));
  }
}

}  // namespace

bool should_report_as_secret(std::string_view key, std::string_view value) {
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
  if (value.contains("${") || value.contains("{{")) return is_plaintext_secret("", strip_references(value));
  if (!is_plaintext_secret(key, value) || refers_to_secret(value)) return false;
  const bool is_secret_alone = is_plaintext_secret("", strip_references(value));
  if (!is_secret_alone && (!is_plaintext_secret(key, strip_references(value)) || is_secret_metadata(key, value)))
    return false;
  const std::vector<std::string> words = split_key_words(key.substr(key.rfind('.') + 1));
  if (words.empty() || is_in_word_list(words.back(), "password passphrase") || value.contains("://")) return true;
  const auto is_public = [](const std::string& word) { return is_in_word_list(word, kPublicValueWords); };
  return !is_in_word_list(words.back(), kDescriptiveWords) && std::ranges::none_of(words, is_public);
}

std::vector<TextMatch> find_plaintext_secrets(ConfigFormat format, std::string_view content) {
  std::vector<TextMatch> found;
  if (can_flatten(format)) {
    find_in_flat_keys(format, content, found);
  } else {
    find_in_text(format, content, found);
  }
  std::ranges::stable_sort(found, {}, &TextMatch::line);
  return found;
}

}  // namespace cc
