// Not part of the API. Reads the text of .env and properties configs, by docs/reference/client-protocol.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace config_center::detail {

// Removes surrounding blanks.
std::string trim(const std::string& text);

// Accepts y, yes, on, n, no and off in any case. If `is_untyped`, it also accepts true, t, 1, false, f and 0.
std::optional<bool> parse_boolean(const std::string& text, bool is_untyped);

// Returns the JSON spelling of a decimal number such as "007", "+5" or ".5", or "" for any other text.
std::string decimal_to_json(const std::string& text);

// Returns the infinity or NaN that `text` means in `format`, which is "yaml" or "toml".
std::optional<double> parse_non_finite(const std::string& text, const std::string& format);

// Returns the trimmed items between commas. Empty text has none.
std::vector<std::string> split_at_commas(const std::string& text);

// Puts the numbers of valid JSON in quotes, so that parsing keeps them as they are written.
std::string quote_numbers(const std::string& json);

// Compares names, ignoring case, "_" and "-".
bool is_same_name(const std::string& a, const std::string& b);

}  // namespace config_center::detail
