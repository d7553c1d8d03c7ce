#include "store/sealing/sealed_values_in_text.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/replace_all.h"
#include "base/text/text.h"
#include "documents/formats/format.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/set_value.h"
#include "store/sealing/errors.h"

namespace cc::sealing {
namespace {

constexpr std::string_view kBegin = kSealedValueBegin;
constexpr std::string_view kCharacters = kSealedValueCharacters;
constexpr std::size_t kShortestRecognized = 6;  // a value of this length is recognized within a text

// Finds an incomplete or wrapped value: an application would get the remaining characters.
std::string_view find_cut_off(std::string_view text) {
  constexpr std::size_t kNoMistake = 20;
  for (std::size_t at = text.find(kBegin); at != std::string_view::npos; at = text.find(kBegin, at + 1)) {
    const std::size_t end = std::min(text.size(), text.find_first_not_of(kCharacters, at + kBegin.size()));
    if (end - at - kBegin.size() >= kNoMistake && find_sealed_value(text.substr(at, end + 1 - at), 0).empty())
      return text.substr(at, end - at);
  }
  return {};
}

std::vector<std::string_view> values_in(std::string_view text) {
  std::vector<std::string_view> found;
  for (std::string_view one = find_sealed_value(text, 0); !one.empty();
       one = find_sealed_value(text, static_cast<std::size_t>(one.data() - text.data()) + one.size()))
    found.push_back(one);
  return found;
}

std::string scope_of(const ConfigKey& place) {
  return place.environment + "/" + place.application;
}

// Empty if the text is no Base64.
std::string bytes_of_value(std::string_view text) {
  return from_base64url(text.substr(kBegin.size(), text.size() - kBegin.size() - 1)).value_or("");
}

std::string text_of_value(std::string_view bytes) {
  return fmt::format("{}{})", kBegin, to_base64url(bytes));
}

std::optional<std::string> open_value(const Keyring& keyring, const ConfigKey& place, std::string_view text) {
  return keyring.open_value(scope_of(place), bytes_of_value(text));
}

// Replaces sealed values by the result of `with`. Returns nothing if no value was replaced.
template <class With>
std::optional<std::string> replace_values(std::string_view text, const With& with) {
  std::string out;
  std::size_t from = 0;
  for (const std::string_view one : values_in(text)) {
    const std::optional<std::string> now = with(one);
    if (!now) continue;
    const auto at = static_cast<std::size_t>(one.data() - text.data());
    out.append(text.substr(from, at - from)).append(*now);
    from = at + one.size();
  }
  if (from == 0) return std::nullopt;
  return out.append(text.substr(from));
}

// Escapes text for XML texts and attributes.
std::string xml_text(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (std::string_view("&<>\"'").contains(c) || static_cast<unsigned char>(c) < 0x20) {
      out += fmt::format("&#{};", static_cast<int>(c));
    } else {
      out += c;
    }
  }
  return out;
}

// How change_texts() and xml_text() write a value within a text of this format, without the quotes around it.
std::string as_written(Format format, std::string_view value) {
  if (format == Format::text) return std::string(value);
  if (format == Format::xml) return xml_text(value);
  const std::string notation = value_notations(format, "\"", value).front();
  return format == Format::properties ? notation : notation.substr(1, notation.size() - 2);
}

// Whether a position of an XML document is between these two.
bool is_within(std::string_view content, std::size_t at, std::string_view begin, std::string_view end) {
  const std::size_t begun = content.rfind(begin, at);
  return begun != std::string_view::npos && content.find(end, begun) > at;
}

std::size_t line_of(std::string_view content, std::string_view part) {
  return 1 +
         static_cast<std::size_t>(std::count(content.begin(), content.begin() + (part.data() - content.data()), '\n'));
}

// Repeats the line of the error in its details.
std::unexpected<Error> wrong(const auto& error) {
  return fail(error, boost::json::serialize(
                         boost::json::object{{"line", error.line.json().template to_number<std::size_t>()}}));
}

// The keys and values as a client reads them; the content passes check_format().
FlatKeys keys_of(Format format, std::string_view content) {
  FlatKeys keys;
  if (!has_flat_keys(format)) return keys;
  auto documents = flatten(format, content);
  if (!documents) return keys;
  for (FlatDocument& document : *documents)
    std::ranges::move(document.keys, std::back_inserter(keys));
  return keys;
}

// Whether a value can be written at these positions, independent of the actual values.
Result<> check_places(Format format, std::string_view content) {
  if (format == Format::text) return {};
  if (format == Format::xml) {
    for (const std::string_view one : values_in(content)) {
      if (is_within(content, static_cast<std::size_t>(one.data() - content.data()), "<![CDATA[", "]]>"))
        return wrong(errors::SealedValueInCdata{.line = line_of(content, one)});
    }
    return {};
  }
  const auto in_clear = [](std::string_view) { return std::optional<std::string>("x: \"#'"); };
  const auto opened =
      change_texts(format, content, [&](std::string_view text) { return replace_values(text, in_clear); });
  if (!opened) return fail(errors::SealedValueMisplaced{});
  FlatKeys wanted = keys_of(format, content);
  for (FlatKey& one : wanted) {
    if (!find_sealed_value(one.key, 0).empty()) return fail(errors::SealedValueMisplaced{});
    if (auto now = replace_values(one.value, in_clear)) one.value = *std::move(now);
  }
  if (keys_of(format, *opened) != wanted) return fail(errors::SealedValueMisplaced{});
  return {};
}

struct Known {
  std::string value;
  std::string_view sealed;
};

// The sealed values of a document that do not also appear in it in plain text, the longest first.
std::vector<Known> known_values(const Keyring& keyring, const ConfigKey& place, std::string_view before) {
  std::vector<Known> known;
  const std::string others =
      replace_values(before, [](std::string_view) { return std::optional<std::string>(""); }).value_or("");
  for (const std::string_view one : values_in(before)) {
    auto value = open_value(keyring, place, one);
    if (value && !others.contains(*value)) known.push_back({.value = *std::move(value), .sealed = one});
  }
  std::ranges::stable_sort(known, std::ranges::greater(), [](const Known& one) { return one.value.size(); });
  return known;
}

using DisplayedLines = std::multimap<std::string, std::string_view, std::less<>>;  // equal lines stay in their order

// The lines with sealed values, by what a user with permission sees instead.
DisplayedLines displayed_lines(const Keyring& keyring, const ConfigKey& place, Document document) {
  DisplayedLines lines;
  const auto sealed = split(document.content, '\n');
  if (document.format == Format::text) {  // each line alone, since a value with several lines moves those after it
    for (const std::string_view line : sealed) {
      std::string seen = open_values(keyring, place, document.format, line);
      if (seen != line) lines.emplace(std::move(seen), line);
    }
    return lines;
  }
  const std::string shown = open_values(keyring, place, document.format, document.content);
  const auto seen = split(shown, '\n');
  if (seen.size() != sealed.size()) return lines;  // a text on several lines is displayed on one
  for (std::size_t i = 0; i < sealed.size(); ++i)
    if (sealed[i] != seen[i]) lines.emplace(seen[i], sealed[i]);
  return lines;
}

// Restores the original lines, including their quotes, where a line is still as it was displayed.
std::string with_lines_of_before(DisplayedLines lines, std::string_view content) {
  std::string out;
  for (const std::string_view line : split(content, '\n')) {
    const auto same = lines.lower_bound(line);
    const bool is_same = same != lines.end() && same->first == line;
    out.append(is_same ? same->second : line).push_back('\n');
    if (is_same && lines.count(line) > 1) lines.erase(same);
  }
  out.pop_back();
  return out;
}

std::optional<std::string> resealed(std::string_view text, const std::vector<Known>& known) {
  std::string out(text);
  for (const Known& one : known) {
    if (one.value.size() >= kShortestRecognized) {
      out = replace_all(out, one.value, one.sealed);
    } else if (out == one.value) {
      out = one.sealed;
    }
  }
  return out == text ? std::nullopt : std::optional(std::move(out));
}

// Between the passes over a document.
Result<> check_time_to_seal(const Deadline& until) {
  if (until.passed()) return fail(errors::SealingTimeout{});
  return {};
}

}  // namespace

bool has_sealed_values(std::string_view content) {
  return !find_sealed_value(content, 0).empty() || !find_cut_off(content).empty();
}

std::string seal_value(const Keyring& keyring, const ConfigKey& place, std::string_view value) {
  return text_of_value(keyring.seal_value(scope_of(place), value));
}

std::optional<std::string> renew_values(const Keyring& keyring, std::string_view scope, std::string_view content) {
  if (keyring.size() < 2) return std::nullopt;
  return replace_values(content, [&](std::string_view one) {
    return keyring.renew_value(scope, bytes_of_value(one)).transform(text_of_value);
  });
}

std::vector<std::string> key_ids_of_values(const Keyring& keyring, std::string_view scope, std::string_view content) {
  std::vector<std::string> ids;
  for (const std::string_view one : values_in(content)) {
    const std::string bytes = bytes_of_value(one);
    if (keyring.open_value(scope, bytes)) ids.push_back(bytes.substr(0, kKeyIdSize));
  }
  return ids;
}

std::string open_values(const Keyring& keyring, const ConfigKey& place, Format format, std::string_view content) {
  const auto opened = [&](std::string_view one) { return open_value(keyring, place, one); };
  if (has_flat_keys(format)) {
    auto whole = change_texts(format, content, [&](std::string_view text) { return replace_values(text, opened); });
    return whole ? *std::move(whole) : std::string(content);
  }
  if (format == Format::text) return replace_values(content, opened).value_or(std::string(content));
  const auto as_xml = [&](std::string_view one) -> std::optional<std::string> {
    const auto at = static_cast<std::size_t>(one.data() - content.data());
    if (is_within(content, at, "<!--", "-->") || is_within(content, at, "<![CDATA[", "]]>")) return std::nullopt;
    const auto value = opened(one);
    return value ? std::optional(xml_text(*value)) : std::nullopt;
  };
  return replace_values(content, as_xml).value_or(std::string(content));
}

Result<> check_values(const Keyring& keyring, const ConfigKey& place, Format format, std::string_view content) {
  const auto all = values_in(content);
  if (all.size() > kMaxValues) {
    return fail(errors::TooManySealedValues{.count = all.size(), .limit = kMaxValues});
  }
  if (const std::string_view part = find_cut_off(content); !part.empty())
    return wrong(errors::SealedValueIncomplete{.line = line_of(content, part)});
  for (const std::string_view one : all) {
    if (open_value(keyring, place, one)) continue;
    return wrong(errors::SealedValueOutOfScope{.line = line_of(content, one), .scope = scope_of(place)});
  }
  if (format != Format::text && parsing_cost(format, content, kLargestWithValues) > kLargestWithValues)
    return fail(errors::TooLargeForSealedValues{.limit = format_size(kLargestWithValues)});
  return check_places(format, content);
}

std::string move_values(const Keyring& keyring, const ConfigKey& from, std::string_view content, const ConfigKey& to,
                        std::string_view before) {
  std::map<std::string, std::string> sealed;  // by value
  for (const std::string_view one : values_in(before)) {
    if (auto value = open_value(keyring, to, one)) sealed.emplace(*std::move(value), one);
  }
  const auto moved = [&](std::string_view one) -> std::optional<std::string> {
    auto value = open_value(keyring, from, one);
    if (!value) return std::nullopt;
    const auto [known, is_new] = sealed.try_emplace(*std::move(value));
    if (is_new) known->second = seal_value(keyring, to, known->first);
    return known->second;
  };
  return replace_values(content, moved).value_or(std::string(content));
}

Result<> check_still_sealed(const ConfigKey& place, Document before, Document now, const Deadline& until) {
  TRYV(check_time_to_seal(until));
  // The same document can also be declared as text.
  if (!has_flat_keys(now.format) && has_flat_keys(before.format) && check_format(before.format, now.content))
    now.format = before.format;
  const FlatKeys old = keys_of(before.format, before.content), current = keys_of(now.format, now.content);
  const auto count = [](const FlatKeys& keys, std::string_view sealed) {
    return std::ranges::count_if(keys, [&](const FlatKey& one) { return one.value.contains(sealed); });
  };
  for (const FlatKey& each : old) {
    const auto sealed = values_in(each.value);
    if (sealed.empty()) continue;
    TRYV(check_time_to_seal(until));
    const auto same = std::ranges::find(current, each.key, &FlatKey::key);
    if (same == current.end() || same->value.empty() || values_in(same->value).size() >= sealed.size()) continue;
    // Values can also move to other keys, for example in a list with a new item.
    if (std::ranges::all_of(sealed, [&](std::string_view one) { return count(current, one) >= count(old, one); }))
      continue;
    return fail(errors::SealedValueReplacedByPlain{.key = each.key, .scope = scope_of(place)});
  }
  return {};
}

Result<std::string> reseal_values(const Keyring& keyring, const ConfigKey& place, Document before, Document now,
                                  PlaintextPolicy in_clear, const Deadline& until) {
  const std::vector<Known> known = known_values(keyring, place, before.content);
  std::string out(now.content);
  if (before.format == now.format || now.format == Format::text)
    out = with_lines_of_before(displayed_lines(keyring, place, before), out);
  TRYV(check_time_to_seal(until));
  if (has_flat_keys(now.format)) {
    auto sealed = change_texts(now.format, out, [&](std::string_view text) { return resealed(text, known); });
    if (!sealed && in_clear == PlaintextPolicy::refused) return sealed;
    if (sealed) out = *std::move(sealed);
  } else {
    for (const Known& one : known) {
      if (one.value.size() < kShortestRecognized) continue;
      TRYV(check_time_to_seal(until));
      for (const Format format : {Format::text, before.format, now.format})
        out = replace_all(out, as_written(format, one.value), one.sealed);
    }
  }
  if (in_clear == PlaintextPolicy::refused)
    TRYV(check_still_sealed(place, before, {.format = now.format, .content = out}, until));
  return out;
}

}  // namespace cc::sealing
