#include "config_center/detail/untyped_text.h"

#include <algorithm>
#include <limits>

namespace config_center::detail {
namespace {

// std::tolower would depend on the locale.
std::string to_lower(std::string text) {
  for (char& c : text) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return text;
}

}  // namespace

std::string trim(const std::string& text) {
  const std::size_t begin = text.find_first_not_of(" \t\r\n");
  return begin == std::string::npos ? "" : text.substr(begin, text.find_last_not_of(" \t\r\n") + 1 - begin);
}

std::optional<bool> parse_boolean(const std::string& text, bool is_untyped) {
  const std::string word = to_lower(is_untyped ? trim(text) : text);
  if (word == "y" || word == "yes" || word == "on") return true;
  if (word == "n" || word == "no" || word == "off") return false;
  if (is_untyped && (word == "true" || word == "t" || word == "1")) return true;
  if (is_untyped && (word == "false" || word == "f" || word == "0")) return false;
  return std::nullopt;
}

std::string decimal_to_json(const std::string& text) {
  const std::string number = trim(text);
  std::size_t position = 0;
  const auto take = [&](const char* characters, std::size_t limit = std::string::npos) {
    const std::size_t end = std::min(number.find_first_not_of(characters, position), number.size());
    const std::string taken = number.substr(position, std::min(end - position, limit));
    position += taken.size();
    return taken;
  };
  constexpr const char* digits = "0123456789";
  const std::string sign = take("+-", 1), zeros = take("0"), whole = take(digits);
  const std::string fraction = take(".", 1).empty() ? "" : take(digits);
  if (zeros.empty() && whole.empty() && fraction.empty()) return "";
  std::string json = (sign == "-" ? "-" : "") + (whole.empty() ? "0" : whole);
  if (fraction.find_first_not_of('0') != std::string::npos) json += "." + fraction;
  if (!take("eE", 1).empty()) {
    const std::string exponent_sign = take("+-", 1), exponent = take(digits);
    if (exponent.empty()) return "";
    json += "e" + exponent_sign + exponent;
  }
  return position == number.size() ? json : "";
}

std::optional<double> parse_non_finite(const std::string& text, const std::string& format) {
  if (text.empty() || (format != "yaml" && format != "toml")) return std::nullopt;
  const std::string word = to_lower(text.substr(text[0] == '-' || text[0] == '+')), dot = format == "yaml" ? "." : "";
  if (word == dot + "inf") return (text[0] == '-' ? -1 : 1) * std::numeric_limits<double>::infinity();
  if (word == dot + "nan") return std::numeric_limits<double>::quiet_NaN();
  return std::nullopt;
}

std::vector<std::string> split_at_commas(const std::string& text) {
  std::vector<std::string> items;
  if (trim(text).empty()) return items;
  for (std::size_t begin = 0, end = 0; end != std::string::npos; begin = end + 1) {
    end = text.find(',', begin);
    items.push_back(trim(text.substr(begin, end - begin)));
  }
  return items;
}

std::string quote_numbers(const std::string& json) {
  std::string quoted;
  for (std::size_t begin = 0, end = 1; begin < json.size(); begin = end++) {
    const char first = json[begin];
    const bool is_number = first == '-' || (first >= '0' && first <= '9');
    if (is_number) end = std::min(json.find_first_not_of("0123456789+-.eE", begin), json.size());
    if (first == '"') {
      while (json[end] != '"') {
        end += json[end] == '\\' ? 2U : 1U;
      }
      ++end;
    }
    quoted.append(is_number, '"').append(json, begin, end - begin).append(is_number, '"');
  }
  return quoted;
}

bool is_same_name(const std::string& a, const std::string& b) {
  const auto normalize = [](std::string name) {
    name.erase(std::remove_if(name.begin(), name.end(), [](char c) { return c == '_' || c == '-'; }), name.end());
    return to_lower(name);
  };
  return normalize(a) == normalize(b);
}

}  // namespace config_center::detail
