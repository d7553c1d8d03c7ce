// Recognizes network addresses and credentials in configs, by the names of their keys and by their values.
// docs/users/promote.md describes the rules for users. All functions take linear time.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "documents/keys/key_index.h"

namespace cc {

inline constexpr std::string_view kBooleanWords = "true false on off yes no enabled disabled";

enum class ValueKind {
  ordinary,
  network_address,  // a host, a URL, the port of another service, the name of a database or a bucket
  account_name,     // a user name, or the id of a client
  secret,           // a password, a token or a key, also encrypted or as a part of an address
};

// Guesses the kind of a value. Doubtful values are not classified as ordinary. `key` can use any naming style, such as
// "spring.datasource.url", "DB_HOST" or "accessKeyId".
ValueKind classify_value(std::string_view key, std::string_view value);

// Returns the key to pass to classify_value() when neighboring values determine the meaning: "env[0].DB_HOST" for the
// value in {name: DB_HOST, value: db}. Also handles x in [--password, x], and the data of a Kubernetes Secret.
std::string effective_key_name(const KeyIndex& values, const std::string& key);

// Returns the words before the value in a directive: "SetEnv DB_HOST" for `SetEnv DB_HOST db`, or "" for other lines.
std::string_view directive_text_before_value(std::string_view line);

// Returns the key of the enclosing rule, or "" if there is none: "flags.a.targeting" for "flags.a.targeting.if[1]". The
// parts of a rule are only meaningful together.
std::string_view enclosing_targeting_rule_key(std::string_view key);

// Returns true if the value has an encrypted part, such as SEALED(…) or ENC(…).
bool is_encrypted_value(std::string_view value);

// Returns true if the value is a secret and is not empty, encrypted or a placeholder.
bool is_plaintext_secret(std::string_view key, std::string_view value);

// Returns true if the value only refers to another one, without a default: "${DB_URL}", "${gateway}/orders".
bool is_placeholder_value(std::string_view value);

// Returns true if the whole config is a key, certificate or password, such as "tls.key", "db-password.txt" or PEM data.
bool is_credential_file(std::string_view name, std::string_view content);

// Splits `key` into lowercase words of ASCII letters: "pool.maxIdleMS" yields pool, max, idle and ms.
std::vector<std::string> split_key_words(std::string_view key);
// Returns the last of these words as it is written, and removes it and the rest from `key`. Returns "" if there is
// none.
std::string_view take_last_word(std::string_view& key);

// Returns true if the space-separated `space_separated_words` contains `word`, ignoring case.
bool is_in_word_list(std::string_view word, std::string_view space_separated_words);

}  // namespace cc
