#include "documents/keys/value_kind.h"

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <utility>

#include "base/text/text.h"
#include "documents/formats/char_set.h"
#include "documents/keys/word_list.h"

namespace cc {
namespace {

// --- words of keys; the last word of a key says what its value is ---

// These only qualify the word before them: "password_hash", "hostList", "url.internal".
constexpr WordList kQualifierWords(
    "whitelist allowlist set value values list string str base hex hash encrypted plain content data pem json default "
    "primary secondary backup "
    "internal external public private local remote dev test staging prod production v ro rw read write override");

// The lists of endings also match the end of a word: "dbpassword".
constexpr WordList kSecretSuffixes(
    "password passwords passwd passphrase pwd secret secrets credential credentials apikey accesskey secretkey "
    "privatekey publickey appkey authkey requirepass masterauth storepass keypass bindpw rootpw");
constexpr WordList kSecretNames(
    "ca thumbprint fingerprint crt jwk jwks pass pw psw pin salt pepper sk ak cert certificate authorization");
// Other keys are secrets: services name theirs after themselves, as in MAILER_KEY.
constexpr WordList kWordsBeforeOrdinaryKey(
    "cache routing partition sort primary foreign unique shard sharding row hash index lock map group message label "
    "name field param parameter query header attribute property config cookie topology time level trace stacktrace "
    "id context prefix short hot generated max");
constexpr WordList kCredentialMapNames("passwords secrets tokens credentials apikeys");

constexpr WordList kAccountSuffixes("username userid clientid appid tenantid accountid mchid corpid entityid binddn");
constexpr WordList kAccountNames("user usr account login principal sid tenant realm dn");
constexpr WordList kWordsBeforeAccountId(
    "site profile pair server user client app application tenant account key secret access merchant mch corp partner "
    "project subscription "
    "team org organization agent realm entity");

constexpr WordList kAddressSuffixes("url urls hostname hostnames address addresses addr addrs endpoint dbname");
constexpr WordList kAddressNames(
    "socket authority email emails uri uris host hosts dbhost ip ips dsn fqdn vhost bucket keyspace namespace region "
    "connectionstring");
// These name an address only if the value is a name: "nodes: 3" is none.
constexpr WordList kPossibleAddressNames(
    "server servers nameserver nodes broker brokers peers seeds sentinels domain domains origin origins proxy "
    "endpoints "
    "issuer quorum proxies relays schema");
constexpr WordList kDatabaseWords("db database mysql postgres mongo mongodb redis");
constexpr WordList kWordsBeforeAddressName("container cluster region hub bucket host domain server schema");
constexpr WordList kAddressMapNames("connectionstrings hosts urls addresses serviceurl");
// The ports on which the application itself listens are the same in all environments.
constexpr WordList kWordsBeforeListenPort(
    "server management app application service http https grpc listen web container target metrics debug health "
    "metric admin bind listener exporter probe actuator");
// Links to documents are the same in all environments.
constexpr WordList kLinkWords("runbook doc docs documentation license");
constexpr WordList kRuleNames("targeting conditions constraints strategies");
// Directives that end with these are followed by a name and its value: proxy_set_header, SetEnv, header_up.
constexpr WordList kDirectiveSuffixes("header param env setenv arg set define value up down");
constexpr WordList kDirectiveVerbs("set add append merge always setifempty -x -g -gx");

// --- parts of values ---

constexpr WordList kTopLevelDomains(
    "com net org io cn co ai cloud dev edu gov de uk fr nl ru jp kr br eu ch au ca us tw hk xyz tech local localdomain "
    "internal intranet lan corp svc consul");
constexpr WordList kPackagePrefixes("com org net io cn java javax");
// These name something within the application, or by service discovery.
constexpr WordList kSchemesWithoutHost("classpath file lb forward");
// URLs that are names of schemas and licenses.
constexpr WordList kStandardsHosts(
    "www.w3.org json-schema.org json.schemastore.org www.apache.org opensource.org schemas.microsoft.com "
    "schemas.xmlsoap.org www.springframework.org java.sun.com flagd.dev");
constexpr WordList kTokenPrefixes("AKIA LTAI AIza eyJ sk_live_ sk_test_ ghp_ glpat- xoxb- $2a$ $2b$ $2y$");
constexpr WordList kEncryptionMarkers("SEALED( ENC( ENC[ {cipher}");
constexpr std::string_view kPemHeader = "-----BEGIN ";
constexpr WordList kKeyFileExtensions("key pem crt cer pub p8 p12 pfx jks keytab htpasswd pgpass netrc");

constexpr WordList kBooleans(kBooleanWords);
constexpr WordList kAddressPrefixes("jdbc: arn: unix:");
// These have values like addresses and tokens: "1.2.3.4", "registry.example.com/shop:1024".
constexpr WordList kVersionNames("version image tag commit revision checksum digest sha md");
constexpr WordList kTokenSuffixes("token tokens"), kKeySuffixes("key keys");

constexpr CharSet kValueDigits("0123456789"), kAmountCharacters("-0123456789."), kValueBlanks(" \t\r\n");
constexpr CharSet kPartSeparators(" \t\r\n,;\"'`()[]{}<>|&?");
constexpr CharSet kDot("."), kSlash("/");
constexpr std::size_t kMinTokenSize = 20;

bool is_lower_letter(char c) {
  return c >= 'a' && c <= 'z';
}
bool is_upper_letter(char c) {
  return c >= 'A' && c <= 'Z';
}
bool is_any_letter(char c) {
  return is_lower_letter(to_ascii_lower(c));
}
bool is_all_digits(std::string_view text) {
  return !text.empty() && kValueDigits.has_all_of(text);
}
bool is_alnum_or(std::string_view text, std::string_view others) {
  return std::ranges::all_of(
      text, [&](char c) { return is_any_letter(c) || kValueDigits.contains(c) || others.contains(c); });
}

// "3", "0.5", "30s", "10MB".
bool is_amount(std::string_view value) {
  const std::size_t digits = kAmountCharacters.skip_in(value);
  return digits > 0 && digits <= 10 && value.size() - digits <= 3;
}

bool is_ipv4_address(std::string_view text) {
  return std::ranges::count(text, '.') == 3 && text.size() >= 7 &&
         !kDot.any_part_of(text, [](std::string_view part) { return part.size() > 3 || !is_all_digits(part); });
}

bool is_ipv6_address(std::string_view text) {
  return (text.contains("::") || std::ranges::count(text, ':') == 7) && text.size() >= 3 &&
         text.find_first_not_of("0123456789abcdefABCDEF:") == std::string_view::npos;
}

// "db.example.com", but not "com.example.cloud" or "logback.xml".
bool is_domain_name(std::string_view text) {
  const std::size_t dot = text.rfind('.');
  return dot != std::string_view::npos && dot > 0 && is_alnum_or(text, ".-_*") &&
         std::ranges::none_of(text, is_upper_letter) && kTopLevelDomains.contains(text.substr(dot + 1)) &&
         !kPackagePrefixes.contains(text.substr(0, text.find('.')));
}

// A small number is rather the tag of an image, such as "node:20".
bool is_port_number(std::string_view text) {
  return is_all_digits(text) && ((text.size() >= 3 && text.size() <= 5) || is_in_word_list(text, "21 22 25 53 80"));
}

// HOST[:PORT][/PATH], where a host without a port must be a domain name or an IP address.
bool is_host_with_path(std::string_view text) {
  text = text.substr(0, text.find('/'));
  if (is_ipv6_address(text)) return true;
  const std::size_t colon = text.rfind(':');
  std::string_view host = text.substr(0, colon);
  host.remove_prefix(host.rfind(':') + 1);
  if (is_ipv4_address(host) || is_domain_name(host)) return true;
  if (colon == std::string_view::npos) return false;
  const std::string_view after = text.substr(colon + 1);
  return is_ipv4_address(after) || is_domain_name(after) ||
         (is_port_number(after) && is_alnum_or(host, ".-_") && std::ranges::any_of(host, is_any_letter));
}

bool is_uuid_value(std::string_view text) {
  return text.size() == 36 && std::ranges::count(text, '-') == 4 &&
         text.find_first_not_of("0123456789abcdefABCDEF-") == std::string_view::npos;
}

// Generated text changes often between digits, small letters and capitals; names and paths do not.
bool looks_generated(std::string_view text, std::size_t min_length) {
  if (text.size() < min_length || !is_alnum_or(text, "+/=_-")) return false;
  std::size_t numbers = 0, case_changes = 0;
  for (std::size_t i = 1; i < text.size(); ++i) {
    numbers += kValueDigits.contains(text[i - 1]) && is_any_letter(text[i]) ? 1 : 0;
    case_changes += is_lower_letter(text[i - 1]) && is_upper_letter(text[i]) ? 1 : 0;
  }
  return numbers >= 2 && (numbers + case_changes) * 8 >= text.size();
}

// All interfaces of the own host: "0.0.0.0", "[::]:8080", "http://0.0.0.0:80", ":8080".
bool is_listen_address(std::string_view text) {
  if (const std::size_t slashes = text.find("://"); slashes != std::string_view::npos) text.remove_prefix(slashes + 3);
  const auto is_any_host = [](std::string_view host) { return is_in_word_list(host, "0.0.0.0 :: [::]"); };
  const std::size_t colon = text.rfind(':');
  if (is_any_host(text)) return true;
  if (colon == std::string_view::npos || !is_all_digits(text.substr(colon + 1))) return false;
  return colon == 0 || is_any_host(text.substr(0, colon)) || is_in_word_list(text.substr(0, colon), "* +");
}

// Most values are a number or a word, which is too short for a token, and lacks the signs of an address.
bool is_plain_word(std::string_view text) {
  static constexpr CharSet kWordCharacters("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-");
  return text.size() < kMinTokenSize && kWordCharacters.has_all_of(text) && text != "localhost";
}

// One word of a value.
ValueKind classify_part(std::string_view part) {
  if (is_plain_word(part)) return ValueKind::ordinary;
  if (is_listen_address(part)) return ValueKind::ordinary;
  if (is_uuid_value(part)) return ValueKind::account_name;
  const auto begins = [&](std::string_view beginning) { return part.starts_with(beginning); };
  if (looks_generated(part, kMinTokenSize) ||
      (part.size() >= kMinTokenSize && std::ranges::any_of(kTokenPrefixes.words(), begins)))
    return ValueKind::secret;
  // jdbc:oracle:thin:USER/PASSWORD@HOST
  if (begins("jdbc:oracle:") && part.contains('@') && part.find('/') < part.find('@')) return ValueKind::secret;
  const std::size_t slashes = part.find("://");
  const bool is_url = slashes != std::string_view::npos;
  const std::string_view rest = is_url ? part.substr(slashes + 3) : part;
  const std::string_view authority = rest.substr(0, rest.find('/'));
  if (const std::size_t at = authority.rfind('@'); at != std::string_view::npos) {
    const std::string_view user = authority.substr(0, at), host = rest.substr(at + 1);
    // "tcp" is from user:password@tcp(host), the notation of Go's MySQL driver.
    const bool has_password =
        user.contains(':') && !user.ends_with(':') && (is_url || !begins("jdbc:")) && !begins("mailto:");
    if (is_url || host == "tcp" || is_host_with_path(host))
      return has_password ? ValueKind::secret : ValueKind::network_address;
  }
  if (is_url) {
    std::string_view scheme = part.substr(0, slashes);
    scheme.remove_prefix(scheme.rfind(':') + 1);
    if (kSchemesWithoutHost.contains(scheme) || begins("lb:") || kStandardsHosts.contains(authority))
      return ValueKind::ordinary;
    // The path of a webhook is its password.
    const auto is_token = [](std::string_view segment) { return looks_generated(segment, kMinTokenSize); };
    return kSlash.any_part_of(rest.substr(authority.size()), is_token) ? ValueKind::secret : ValueKind::network_address;
  }
  const bool is_address = std::ranges::any_of(kAddressPrefixes.words(), begins) || part == "localhost" ||
                          part.ends_with(".sock") || is_host_with_path(part);
  return is_address ? ValueKind::network_address : ValueKind::ordinary;
}

// The last words of a key.
struct KeySuffix {
  std::string last, before;
  std::string map;              // the name of the map that contains the key, as one word
  bool is_item_member = false;  // one word after a list index, as in "labels[0].key"
  bool is_in_databases = false;
};

void append_lowercase(std::string& out, std::string_view text) {
  for (const char c : text)
    if (is_any_letter(c)) out += to_ascii_lower(c);
}

KeySuffix parse_key_suffix(std::string_view key) {
  constexpr std::size_t kMaxSuffixLength = 200;
  key.remove_prefix(key.size() - std::min(key.size(), kMaxSuffixLength));
  KeySuffix suffix;
  if (const std::size_t dot = key.rfind('.'); dot != std::string_view::npos) {
    const std::string_view path = key.substr(0, dot);
    std::string_view member = key.substr(dot);
    suffix.is_item_member = path.ends_with(']') && !take_last_word(member).empty() && take_last_word(member).empty();
    suffix.is_in_databases = equals_ignore_case(path.substr(0, path.find('.')), "databases");
    append_lowercase(suffix.map, path.substr(path.rfind('.') + 1));
  }
  std::string_view last = take_last_word(key), before = take_last_word(key);
  while (!before.empty() && kQualifierWords.contains(last)) {
    const bool is_connection = equals_ignore_case(last, "string") && is_in_word_list(before, "connection conn connect");
    last = is_connection ? "connectionstring" : before;
    before = take_last_word(key);
  }
  append_lowercase(suffix.last, last);
  append_lowercase(suffix.before, before);
  return suffix;
}

bool is_secret_key(const KeySuffix& key, std::string_view value) {
  constexpr std::size_t kMinKey = 12;
  if (key.last == "pass" && value.contains("://")) return false;  // proxy_pass of nginx
  if (kSecretSuffixes.has_suffix_of(key.last) || kSecretNames.contains(key.last)) return true;
  if (is_amount(value) && value.size() < 6) return false;  // "max-tokens: 4096"
  if (kTokenSuffixes.has_suffix_of(key.last) || kCredentialMapNames.contains(key.map)) return true;
  if (key.last == "auth") return value.contains(':') || is_in_word_list(key.before, "redis basic");
  if (!kKeySuffixes.has_suffix_of(key.last)) return false;
  const bool is_named = !key.before.empty() && !key.is_item_member && !kWordsBeforeOrdinaryKey.contains(key.before);
  return is_named || looks_generated(value, kMinKey);
}

bool is_account_key(const KeySuffix& key, std::string_view value) {
  if (key.last == "id" && value.size() >= 9 && is_all_digits(value)) return true;
  if (is_in_word_list(key.before, "per max") || value.starts_with('/')) return false;
  return kAccountSuffixes.has_suffix_of(key.last) || kAccountNames.contains(key.last) ||
         (key.last == "name" && is_in_word_list(key.before, "user account login")) ||
         (is_in_word_list(key.last, "id ids identifier") && kWordsBeforeAccountId.contains(key.before));
}

bool is_address_key(const KeySuffix& key, std::string_view value) {
  if (key.last == "vhost" || (key.last == "host" && key.before == "virtual")) return true;
  // A path is the same in all environments; a URL has been judged by its value.
  if (value.starts_with('/') || value.contains("://") || value.starts_with("classpath:")) return false;
  if (key.last == "endpoint" && value.contains(':') && (value.contains(":/") || value.contains('*')))
    return false;  // "get:/a"
  if ((key.last == "name" && (key.is_in_databases || kDatabaseWords.contains(key.before))) ||
      (key.last == "root" && is_in_word_list(key.before, "api url")))
    return true;
  if (key.last == "port" && is_in_word_list(key.map, "ftp smtp mail ldap redis")) return true;
  if (key.last == "port") return !key.before.empty() && !kWordsBeforeListenPort.contains(key.before);
  if (kDatabaseWords.contains(key.last) || (key.last == "index" && kDatabaseWords.contains(key.before))) return true;
  if (is_amount(value)) return false;
  if (kAddressSuffixes.has_suffix_of(key.last) || kAddressNames.contains(key.last) ||
      kAddressMapNames.contains(key.map) || (key.last == "name" && kWordsBeforeAddressName.contains(key.before)) ||
      (key.last == "points" && key.before == "contact"))
    return true;
  return kPossibleAddressNames.contains(key.last) && is_alnum_or(value, ".-_,:${}");
}

ValueKind classify_by_name(std::string_view key, const KeySuffix& suffix, std::string_view value) {
  if (kBooleans.contains(value)) return ValueKind::ordinary;
  if (suffix.before == "level" || key.starts_with("logging.level.")) return ValueKind::ordinary;
  if (is_secret_key(suffix, value)) return ValueKind::secret;
  if (is_account_key(suffix, value)) return ValueKind::account_name;
  return is_address_key(suffix, value) ? ValueKind::network_address : ValueKind::ordinary;
}

ValueKind classify_by_name(std::string_view key, std::string_view value) {
  return classify_by_name(key, parse_key_suffix(key), value);
}

// Whether a directive only passes on what the server knows: "$remote_addr", "Bearer $TOKEN", "%[src]", or nothing.
bool is_directive_variable(std::string_view value) {
  if (value.starts_with("Bearer ") || value.starts_with("Basic ")) value.remove_prefix(value.find(' ') + 1);
  if (!value.starts_with('$')) return value.empty() || value.starts_with("%[") || value.starts_with("%{");
  const auto has_only = [&](bool (*is_letter)(char)) {
    return std::ranges::all_of(value, [&](char c) { return is_letter(c) || std::string_view("$_:").contains(c); });
  };
  return value.size() == 2 || has_only(is_lower_letter) || has_only(is_upper_letter);
}

// Within a text, as in `curl -H "Authorization: Bearer x"`. A word without a digit is rather part of a sentence.
bool has_bearer_token(std::string_view text) {
  static constexpr CharSet kSeparators(" \n\"';");
  bool follows_scheme = false;
  return text.contains("Bearer ") && kSeparators.any_part_of(text, [&](std::string_view word) {
    return std::exchange(follows_scheme, word == "Bearer") && word.size() >= 8 && is_alnum_or(word, "+/=_-.") &&
           kValueDigits.occurs_in(word);
  });
}

// Whether an embedded file has an entry such as `password: x`, `"api_key": "x"` or `SetEnv DB_PASSWORD x`.
bool has_password_entry(std::string_view text) {
  const auto bare = [](std::string_view part) {
    constexpr std::string_view kAround = " \t\r\"'-|>[]};";
    part.remove_prefix(std::min(part.find_first_not_of(kAround), part.size()));
    return part.substr(0, part.find_last_not_of(kAround) + 1);
  };
  constexpr std::string_view kJaasPassword = " password=\"";  // as in sasl.jaas.config of Kafka
  if (const std::size_t at = text.find(kJaasPassword);
      at != std::string_view::npos &&
      text.find_first_not_of("\"${", at + kJaasPassword.size()) == at + kJaasPassword.size())
    return true;
  if (!text.contains('\n') && !text.contains("\":")) return false;
  static constexpr CharSet kEntrySeparators("\n,{");
  return kEntrySeparators.any_part_of(text, [&](std::string_view entry) {
    // Within a line only JSON counts, and not a label as in up{secret="a"}.
    const bool begins_line = entry.data() == text.data() || *(entry.data() - 1) == '\n';
    entry = trim(entry);
    const std::string_view directive = begins_line ? directive_text_before_value(entry) : std::string_view();
    const std::size_t sign = directive.empty() ? entry.find_first_of(":=") : directive.size();
    if (sign == std::string_view::npos || !(begins_line || entry.starts_with('"'))) return false;
    const std::string_view name = bare(entry.substr(0, sign)), value = bare(entry.substr(sign + 1));
    if (value.empty() || std::string_view("/#<$").contains(value.front()) ||
        kBooleans.contains(value.substr(0, value.find_first_of(" \"'"))) || is_in_word_list(value, "null ~") ||
        (directive.empty() ? !is_alnum_or(name, ".-_") : is_directive_variable(value)))
      return false;
    const KeySuffix suffix = parse_key_suffix(name);
    return kSecretSuffixes.has_suffix_of(suffix.before + suffix.last) ||
           (suffix.last == "token" && !is_amount(value)) || (suffix.last == "authorization" && !directive.empty());
  });
}

// The highest kind of the value's words, and of the pairs in it: "Server=db;Password=x", "-Ddb.host=db".
ValueKind classify_by_content(std::string_view value) {
  if (is_plain_word(value)) return ValueKind::ordinary;
  if (is_encrypted_value(value) || value.contains(kPemHeader) || (value.starts_with("Bearer ") && value.size() > 7) ||
      (value.starts_with("Basic ") && looks_generated(value.substr(6), 8)) || has_bearer_token(value) ||
      has_password_entry(value))
    return ValueKind::secret;
  ValueKind kind = ValueKind::ordinary;
  kPartSeparators.any_part_of(value, [&](std::string_view part) {
    const std::size_t equals = part.find('=');
    if (equals != std::string_view::npos && part.find_first_not_of('=', equals) != std::string_view::npos) {
      const std::string_view name = part.substr(0, equals), inner = part.substr(equals + 1);
      kind = std::max({kind, classify_by_name(name, inner), classify_part(name), classify_part(inner)});
    } else {
      kind = std::max(kind, classify_part(part));
    }
    return kind == ValueKind::secret;
  });
  return kind;
}

// A sentence, an expression or an embedded file: it has several words that are no options, pairs or addresses.
bool is_free_text(std::string_view value) {
  if (!kValueBlanks.occurs_in(value)) return false;
  if (!value.contains('\n') && value.contains(';') && value.contains('=')) return false;  // a connection string
  std::size_t words = 0, plain = 0;
  bool follows_option = false;
  kValueBlanks.any_part_of(value, [&](std::string_view word) {
    if (words++ == 0 && classify_part(word.substr(0, word.find(','))) != ValueKind::ordinary) return true;
    const bool is_option = word.size() > 1 && word.starts_with('-');
    const bool is_pair = word.contains('=') && is_any_letter(word.front());
    if (!is_option && !follows_option && !is_pair && !word.ends_with(',') &&
        classify_by_content(word) == ValueKind::ordinary)
      ++plain;
    follows_option = is_option && !word.contains('=');
    return words >= 3 && plain >= 2;
  });
  return words >= 3 && plain >= 2;
}

bool is_link_to_document(std::string_view key, std::string_view value) {
  if (!value.starts_with("https://")) return false;
  const KeySuffix suffix = parse_key_suffix(key);
  return is_in_word_list(suffix.last, "url link") && kLinkWords.contains(suffix.before) && !key.ends_with(".url");
}

// Returns "--host" for the key of db in the list [--host, db], or "" if no option precedes the value.
std::string_view find_preceding_cli_option(const KeyIndex& values, std::string_view key) {
  const std::size_t at = key.ends_with(']') ? key.rfind('[') : std::string_view::npos;
  if (at == std::string_view::npos) return {};
  const std::string digits(key.substr(at + 1, key.size() - at - 2));
  if (!is_all_digits(digits) || digits.size() > 9 || digits.starts_with('0')) return {};
  const FlatKeyValue* const before =
      values.find(std::string(key.substr(0, at + 1)) + std::to_string(std::stoul(digits) - 1) + "]");
  if (before == nullptr || !before->value.starts_with('-') || before->value.contains('=')) return {};
  const FlatKeyValue* const itself = values.find(key);
  return itself == nullptr || itself->value.starts_with('-') ? std::string_view() : before->value;
}

}  // namespace

ValueKind classify_value(std::string_view key, std::string_view value) {
  value = trim(value);
  ValueKind kind = ValueKind::ordinary;
  if (is_directive_variable(value) && key.substr(key.rfind('.') + 1).contains(' ')) return kind;
  // "${DB_HOST:db}" is judged like DB_HOST=db.
  const std::size_t colon = value.find(':');
  if (value.starts_with("${") && colon != std::string_view::npos && value.find('}') == value.size() - 1) {
    const std::string_view variable = value.substr(2, colon - 2);
    value = value.substr(colon + 1, value.size() - colon - 2);
    if (value.starts_with('-')) value.remove_prefix(1);
    kind = classify_by_name(variable, value);
  }
  const KeySuffix suffix = parse_key_suffix(key);
  kind = std::max(kind, classify_by_name(key, suffix, value));
  if (kind == ValueKind::secret) return kind;
  if (kVersionNames.contains(suffix.last) && !is_encrypted_value(value) && !value.contains("://")) return kind;
  const ValueKind content = classify_by_content(value);
  if (content == ValueKind::ordinary && kind == ValueKind::ordinary) return kind;
  if (content != ValueKind::secret &&
      (is_listen_address(value) || is_free_text(value) || is_link_to_document(key, value)))
    return ValueKind::ordinary;
  // Ids are generated, too.
  return kind != ValueKind::ordinary && looks_generated(value, 0) ? kind : std::max(kind, content);
}

std::string effective_key_name(const KeyIndex& values, const std::string& key) {
  constexpr std::size_t kMaxName = 200;
  const auto lookup = [&](const std::string& lookup_key) {
    const FlatKeyValue* const found = values.find(lookup_key);
    return found == nullptr ? std::string_view() : found->value;
  };
  if (key.ends_with("].value")) {
    const std::string item = key.substr(0, key.rfind('.') + 1);
    for (const char* member : {"name", "key"})
      if (const std::string_view name = lookup(item + member); !name.empty())
        return item + std::string(name.substr(0, kMaxName));
  }
  if (const std::string_view option = find_preceding_cli_option(values, key).substr(0, kMaxName);
      !option.empty() && classify_by_name(option, lookup(key)) == ValueKind::secret)
    return key + "." + std::string(option);
  if (key.ends_with(".port") || key.ends_with(".Port")) {
    const std::string map = key.substr(0, key.rfind('.') + 1);
    if (is_listen_address(lookup(map + "host")) || is_listen_address(lookup(map + "Host"))) return map + "listen.port";
  }
  // An embedded file is judged by its content.
  const bool is_data = key.starts_with("data.") || key.starts_with("stringData.");
  return is_data && lookup("kind") == "Secret" && !trim(lookup(key)).contains('\n') ? key + "_secret" : key;
}

std::string_view directive_text_before_value(std::string_view line) {
  constexpr std::size_t kMaxWords = 4;
  bool name_follows = false;
  std::string_view rest = line;
  for (std::size_t i = 0; i < kMaxWords; ++i) {
    const std::string_view word = rest.substr(0, rest.find_first_of(name_follows ? " \t=" : " \t"));
    const std::string_view directive(line.begin(), word.end());
    rest = trim(rest.substr(word.size()));
    if (word.empty() || rest.empty() || !is_alnum_or(word, name_follows ? "._-$\"'" : "._-") ||
        std::ranges::count(word, '"') == 1 || std::ranges::count(word, '\'') == 1 ||
        is_in_word_list(word, "bearer basic") || classify_part(word) != ValueKind::ordinary)
      break;
    if (name_follows) {
      if (kDirectiveVerbs.contains(word)) continue;
      return directive;
    }
    // Any other directive can name a password: `stats auth admin:x`. A sentence begins with a capital or goes on.
    if (classify_by_name(word, "x:x") == ValueKind::secret) {
      const bool is_one_value = rest.starts_with('"') || (!rest.contains(' ') && !rest.ends_with('.'));
      return i > 0 && is_lower_letter(line.front()) && is_one_value ? directive : std::string_view();
    }
    std::string_view words = word;
    name_follows = (i == 0 || word.contains('-')) && kDirectiveSuffixes.contains(take_last_word(words));
  }
  return {};
}

std::string_view enclosing_targeting_rule_key(std::string_view key) {
  // Elsewhere than in flags, the other words also name maps of ordinary settings.
  const bool is_flag_key = key.starts_with("flags") || key.starts_with("features") || key.starts_with("$evaluators");
  if (!is_flag_key && !key.contains("targeting")) return {};
  static constexpr CharSet kNameSeparators(".[");
  bool is_evaluator = false;  // flagd names its shared rules below "$evaluators"
  std::string_view rule;
  kNameSeparators.any_part_of(key, [&](std::string_view name) {
    if (is_evaluator || kRuleNames.contains(name)) rule = {key.begin(), name.end()};
    is_evaluator = name == "$evaluators";
    return !rule.empty();
  });
  return is_flag_key || rule.ends_with("targeting") ? rule : std::string_view();
}

bool is_encrypted_value(std::string_view value) {
  return std::ranges::any_of(kEncryptionMarkers.words(), [&](std::string_view mark) { return value.contains(mark); });
}

bool is_plaintext_secret(std::string_view key, std::string_view value) {
  return !trim(value).empty() && !value.contains("${") && !value.contains("{{") && !is_encrypted_value(value) &&
         classify_value(key, value) == ValueKind::secret;
}

bool is_placeholder_value(std::string_view value) {
  return value.starts_with("${") && !value.contains(':') && classify_by_content(value) == ValueKind::ordinary;
}

bool is_credential_file(std::string_view name, std::string_view content) {
  name.remove_prefix(name.rfind('/') + 1);
  if (name.ends_with(".txt")) name.remove_suffix(4);
  content = trim(content);
  return kKeyFileExtensions.contains(name.substr(name.rfind('.') + 1)) || content.starts_with(kPemHeader) ||
         content.contains(std::string("\n").append(kPemHeader)) ||
         (!content.contains('\n') && classify_by_name(name, content) != ValueKind::ordinary);
}

std::string_view take_last_word(std::string_view& key) {
  std::size_t end = key.size();
  while (end > 0 && !is_any_letter(key[end - 1]))
    --end;
  const auto begins_word = [&](std::size_t at) {
    if (at == 0 || !is_any_letter(key[at - 1])) return true;
    return is_upper_letter(key[at]) && (is_lower_letter(key[at - 1]) || (at + 1 < end && is_lower_letter(key[at + 1])));
  };
  std::size_t begin = end == 0 ? 0 : end - 1;
  while (!begins_word(begin))
    --begin;
  const std::string_view word = key.substr(begin, end - begin);
  key = key.substr(0, begin);
  return word;
}

std::vector<std::string> split_key_words(std::string_view key) {
  std::vector<std::string> words;
  for (std::string_view word; !(word = take_last_word(key)).empty();)
    append_lowercase(words.emplace_back(), word);
  std::ranges::reverse(words);
  return words;
}

bool is_in_word_list(std::string_view word, std::string_view space_separated_words) {
  if (word.empty()) return false;
  static constexpr CharSet kSpace(" ");
  return kSpace.any_part_of(space_separated_words,
                            [&](std::string_view listed) { return equals_ignore_case(listed, word); });
}

}  // namespace cc
