// Files of environment variables, as Docker Compose and the dotenv libraries read them:
//
//   export NAME=value # a comment
//   OTHER: value
//   SINGLE='as it is, also on several lines; only \' is an escape'
//   DOUBLE="with \n, \r, \t, \", \\, \$ and \`; any other backslash stays"
//   URL=postgres://${HOST}:${PORT:-5432}/$NAME
//
// DocumentNode::text has the references as they are written. EnvExpander replaces them.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace cc {

// A piece of a value: a text without its escapes, or a reference as it is written.
struct EnvValuePart {
  std::string text;
  bool is_reference = false;
};
// `literal`: a value as it is in a valid file, with its quotes.
std::vector<EnvValuePart> split_env_value(std::string_view literal);

// Replaces references, for the variables of one or more files in the order in which they are defined.
//
// `${NAME}` and `$NAME` are the latest value of NAME. If there is none, they stay as they are written: `pa$word` is a
// password, and an address without its host would look valid. `${NAME:-default}`, `${NAME-default}`, `${NAME:+other}`
// and `${NAME+other}` work as in a shell.
class EnvExpander {
 public:
  // Returns the value of a name that no file has defined.
  using Lookup = std::function<std::optional<std::string>(const std::string& name)>;
  explicit EnvExpander(Lookup lookup = {}) : lookup_(std::move(lookup)) {}

  // Defines a variable, and returns its value. `literal`: see split_env_value().
  const std::string& define(std::string_view name, std::string_view literal);

  // Returns the names in braces that have stayed since the last call, because they are not defined.
  std::vector<std::string> take_undefined_names() { return std::exchange(undefined_, {}); }
  // Returns true once references have produced more than kMaxExpandedBytes. Later ones stay as they are written.
  bool is_exhausted() const { return expanded_bytes_ > kMaxExpandedBytes; }
  static constexpr std::size_t kMaxExpandedBytes = 1u << 20;

 private:
  std::string expand(const std::vector<EnvValuePart>& parts, std::size_t depth);
  std::string expand_reference(std::string_view reference, std::size_t depth);

  Lookup lookup_;
  std::map<std::string, std::string, std::less<>> values_;
  std::vector<std::string> undefined_;
  std::size_t expanded_bytes_ = 0;
};

// Valid names consist of ASCII letters, digits, `_`, `.` and `-`.
bool is_valid_env_name(std::string_view name);
// Returns `value` with the escapes of a double-quoted literal, but without the quotes.
std::string escape_env_value(std::string_view value);
// Returns the most portable literal for `value`. Prefers no quotes, then single quotes.
std::string format_env_value(std::string_view value);

}  // namespace cc
