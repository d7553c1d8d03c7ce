// Recognises addresses and credentials in configs, by the names of their keys and by their values.
// docs/users/promote.md describes the rules for users. All functions take linear time.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "documents/keys/flat_keys.h"

namespace cc {

inline constexpr std::string_view kBooleanWords = "true false on off yes no enabled disabled";

enum class ValueKind {
  ordinary,
  network_address,  // a host, a URL, the port of another service, the name of a database or a bucket
  account,          // a user name, or the id of a client
  secret,           // a password, a token or a key, also encrypted or as a part of an address
};

// `key` can have any notation: "spring.datasource.url", "DB_HOST", "accessKeyId". This is a guess; in doubt, the value
// is not ordinary.
ValueKind classify_value(std::string_view key, std::string_view value);

using ValuesByKey = std::map<std::string_view, std::string_view>;
ValuesByKey index_by_key(const FlatKeyValues& keys);  // refers to them

// The key for classify_value(), where other values of the document say what a value is: "env[0].DB_HOST" for the value
// of {name: DB_HOST, value: db}. Also for x in [--password, x], and for the data of a Secret of Kubernetes.
std::string resolve_classification_key(const ValuesByKey& values, const std::string& key);
// "--host" for the key of db in the list [--host, db]; "" for other keys.
std::string_view find_preceding_cli_option(const ValuesByKey& values, std::string_view key);

// The words before the value in a line that sets a named value: "SetEnv DB_HOST" for `SetEnv DB_HOST db`. "" for other
// lines.
std::string_view parse_directive_prefix(std::string_view line);

// Whether both texts contain addresses, but not the same ones. A sentence, an expression or an embedded file is an
// ordinary value until this is true.
bool have_different_network_addresses(std::string_view a, std::string_view b);

// The rule that contains the key, or "": "flags.a.targeting" for "flags.a.targeting.if[1]". The parts of a rule have a
// meaning only together.
std::string_view enclosing_rule_key(std::string_view key);

// Whether the value has an encrypted part, such as SEALED(…) or ENC(…).
bool is_encrypted_value(std::string_view value);

// Whether the value is a secret that can be read there: it is not empty, not encrypted and no placeholder.
bool is_plaintext_secret(std::string_view key, std::string_view value);

// Whether the value only refers to another one, without a default: "${DB_URL}", "${gateway}/orders".
bool is_placeholder_value(std::string_view value);

// Whether a whole config is a key, a certificate or a password: "tls.key", "db-password.txt", or a text in PEM format.
bool is_credential_file(std::string_view name, std::string_view content);

// The words of ASCII letters, in lower case: "pool.maxIdleMS" has pool, max, idle and ms.
std::vector<std::string> split_key_words(std::string_view key);

// Whether the word is in a list of words that are separated by blanks. Ignores case.
bool is_in_word_list(std::string_view word, std::string_view list);

}  // namespace cc
