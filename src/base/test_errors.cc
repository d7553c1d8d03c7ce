#include "base/test_errors.h"

#include <algorithm>
#include <iterator>

#include <boost/json/serialize.hpp>
#include <gtest/gtest.h>

#include "base/text/text.h"

namespace cc {
namespace {

constexpr char kWildcard = '\x01';

struct DeclaredReason {
  std::string_view reason;
  Code code;
  const char *fields, *english, *chinese;
};

constexpr DeclaredReason kDeclaredReasons[] = {
#include "base/error_catalog.inc"
};

// Replaces each placeholder that begins with `prefix`, and returns whether there was one.
bool replace_placeholders(std::string& pattern, const std::string& prefix, const std::string& text) {
  const bool found = pattern.contains(prefix);
  for (auto pos = pattern.find(prefix); pos != std::string::npos; pos = pattern.find(prefix, pos + text.size()))
    pattern.replace(pos, pattern.find('}', pos) + 1 - pos, text);
  return found;
}

// Returns whether the template prints the field. Both singular and plural are accepted.
bool fill_field(std::string& pattern, std::string_view name, const std::string& text) {
  const std::string prefix = "{" + std::string(name);
  replace_placeholders(pattern, prefix + "|", std::string(1, kWildcard));
  const bool quoted = replace_placeholders(pattern, prefix + ":q}", '"' + text + '"');
  return replace_placeholders(pattern, prefix + "}", text) || quoted;
}

}  // namespace

HasReason::HasReason(std::string_view reason, std::initializer_list<Field> fields) : reason_(reason) {
  const auto* const declared = std::ranges::find(kDeclaredReasons, reason, &DeclaredReason::reason);
  if (declared == std::end(kDeclaredReasons)) {
    ADD_FAILURE() << "no errors.toml declares " << reason;
    return;
  }
  pattern_ = declared->english;
  for (const Field& field : fields) {
    if (field.name == "context") {
      pattern_.insert(0, english_message(field.value) + ": ");
    } else if (!fill_field(pattern_, field.name, english_message(field.value))) {
      ADD_FAILURE() << reason << " has no field " << field.name;
    }
  }
  for (const std::string_view name : split(declared->fields, ' ')) {
    if (!name.empty()) fill_field(pattern_, name, std::string(1, kWildcard));
  }
}

bool HasReason::matches_text(std::string_view text) const {
  for (const std::string_view part : split(pattern_, kWildcard)) {
    const std::size_t pos = text.find(part);
    if (pos == std::string_view::npos) return false;
    text.remove_prefix(pos + part.size());
  }
  return true;
}

bool HasReason::matches_json(const boost::json::value& value) const {
  if (value.is_string()) return matches_text(value.get_string());
  if (value.is_array())
    return std::ranges::any_of(value.get_array(),
                               [this](const boost::json::value& item) { return matches_json(item); });
  if (!value.is_object()) return false;
  const std::string_view reason = value.at("reason").as_string();
  const boost::json::object& values = value.at("values").as_object();
  if (reason == reason_ && matches_text(error_from_fields(Code::internal, reason, values).message)) return true;
  return std::ranges::any_of(values,
                             [this](const boost::json::key_value_pair& field) { return matches_json(field.value()); });
}

bool HasReason::MatchAndExplain(const MessageArg& actual, std::ostream* explanation) const {
  if (explanation != nullptr) *explanation << "which is " << boost::json::serialize(actual.json());
  return matches(actual);
}

void HasReason::DescribeTo(std::ostream* out) const {
  std::string display_pattern = pattern_;
  std::ranges::replace(display_pattern, kWildcard, '*');
  *out << "has the reason " << reason_ << " (" << display_pattern << ")";
}

void HasReason::DescribeNegationTo(std::ostream* out) const {
  *out << "does not have the reason " << reason_;
}

}  // namespace cc
