#include "server/service/configs/old_passwords.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "documents/formats/format.h"
#include "documents/keys/changed_keys.h"
#include "documents/keys/copy_keys.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/pairing.h"
#include "documents/keys/plain_secrets.h"
#include "documents/keys/text_values.h"
#include "documents/keys/value_kind.h"
#include "server/service/configs/errors.h"
#include "server/service/secrets/open_secrets.h"

namespace cc::service {
namespace {

constexpr std::size_t kNamedPasswords = 20, kKeptPasswords = 200, kLongestPasswordKey = 200;

struct PasswordSide {
  Format format;
  std::string_view content;
};

// A value of one of the two contents.
struct PlacedValue {
  std::string name, value;  // `name`: for is_readable_secret()
  std::size_t document = 0;
  std::string key{};                // if the format has flat keys
  std::optional<TextValue> text{};  // otherwise
};

// A value of the earlier content whose password is not the current one.
struct OldPassword {
  enum class Kind {
    replaces,
    replaces_encrypted,  // in clear text
    ambiguous,           // it replaces one of several
    added,               // the current content has no such value
  };
  Kind kind;
  PlacedValue old;
  // Of the first two kinds: the value with the current password. In a text, what replaces TextValue::written.
  std::string kept{};
};
using OldPasswords = std::vector<OldPassword>;

bool has_password(std::string_view name, std::string_view value) {
  return is_encrypted_value(value) || is_readable_secret(name, value);
}

// The passwords in an address or a connection string: "postgres://shop:x@db", "Server=db;Password=x".
std::vector<std::string_view> passwords_inside(std::string_view value) {
  std::vector<std::string_view> found;
  for (std::size_t begin = 0, end = 0; begin < value.size(); begin = end + 1) {
    end = std::min(value.find_first_of(value.contains(';') ? ";" : " ,&?", begin), value.size());
    const std::string_view part = value.substr(begin, end - begin);
    const std::size_t slashes = part.find("://"), at = part.rfind('@'), equals = part.find('=');
    if (slashes != std::string_view::npos && at != std::string_view::npos) {
      if (const std::size_t colon = part.find(':', slashes + 1); colon < at)
        found.push_back(part.substr(colon + 1, at - colon - 1));
    } else if (equals != std::string_view::npos && is_readable_secret(part.substr(0, equals), "secret")) {
      found.push_back(part.substr(equals + 1));
    }
  }
  return found;
}

// `text` with replacements for some of its parts.
std::string with_parts(std::string_view text, std::vector<std::pair<std::string_view, std::string>> parts) {
  std::ranges::sort(parts, {}, [](const auto& each) { return each.first.data(); });
  std::string result;
  const char* from = text.data();
  for (const auto& [part, replacement] : parts)
    result.append(std::exchange(from, part.data() + part.size()), part.begin()).append(replacement);
  return result.append(from, text.data() + text.size());
}

// requires: they are of a text without flat keys
std::string text_with_kept_passwords(std::string_view then, const OldPasswords& passwords) {
  std::vector<std::pair<std::string_view, std::string>> parts;
  for (const OldPassword& each : passwords) {
    if (each.kind != OldPassword::Kind::added) parts.emplace_back(each.old.text->written, each.kept);
  }
  return with_parts(then, std::move(parts));
}

bool has_kind(const OldPasswords& passwords, OldPassword::Kind kind) {
  return std::ranges::count(passwords, kind, &OldPassword::kind) != 0;
}

std::vector<PlacedValue> placed_values(const FlatDocuments& documents) {
  std::vector<PlacedValue> values;
  for (std::size_t i = 0; i < documents.size(); ++i) {
    const ValuesByKey by_key = values_by_key(documents[i].keys);
    for (const FlatKey& each : documents[i].keys)
      values.push_back(
          {.name = name_for_judging(by_key, each.key), .value = each.value, .document = i, .key = each.key});
  }
  return values;
}

std::vector<PlacedValue> placed_values(PasswordSide side) {
  if (has_flat_keys(side.format)) return placed_values(flatten(side.format, side.content).value_or(FlatDocuments()));
  std::vector<PlacedValue> values;
  for (const TextValue& each : values_in_text(side.format, side.content)) {
    if (each.name != kUnnamedLine || has_password("", each.value))
      values.push_back({.name = each.scope + each.name, .value = std::string(each.value), .text = each});
  }
  return values;
}

// Pairs the values of two contents, and finds those with another password. Takes near-linear time.
class PasswordSearch {
 public:
  // `is_embedded`: both are values of other contents.
  PasswordSearch(PasswordSide now, PasswordSide then, bool is_embedded = false) : is_embedded_(is_embedded) {
    if (has_flat_keys(now.format) && has_flat_keys(then.format)) {
      pair_by_key(flatten(now.format, now.content).value_or(FlatDocuments()),
                  flatten(then.format, then.content).value_or(FlatDocuments()));
    } else {
      pair_by_name(placed_values(now), placed_values(then));
    }
  }

  OldPasswords found;

 private:
  using Kind = OldPassword::Kind;

  void pair_by_key(const FlatDocuments& now, const FlatDocuments& then) {
    const Pairing pairing(now, then);
    std::vector<ValuesByKey> current;
    for (const FlatDocument& document : now) {
      current.push_back(values_by_key(document.keys));
      for (const FlatKey& each : document.keys)
        current_.insert(each.value);
    }
    for (const PlacedValue& old : placed_values(then)) {
      if (const FlatKey* const other = pairing.other_value(Pairing::after, old.document, old.key)) {
        add_pair(other->value, old);
        continue;
      }
      // Two passwords in a list are not similar, so they are paired by their position.
      const std::size_t index = old.key.ends_with(']') ? old.key.rfind('[') : std::string::npos;
      if (const auto list = index == std::string::npos
                                ? std::nullopt
                                : pairing.other_key(Pairing::after, old.document, old.key.substr(0, index))) {
        const std::size_t document = *pairing.other_document(Pairing::after, old.document);
        const auto other = current[document].find(*list + old.key.substr(index));
        if (other != current[document].end() && !pairing.other_value(Pairing::before, document, other->first) &&
            has_password(old.name, old.value) && has_password(old.name, other->second)) {
          add_pair(other->second, old);
          continue;
        }
      }
      add_single(Kind::added, old);
    }
  }

  void pair_by_name(const std::vector<PlacedValue>& now, const std::vector<PlacedValue>& then) {
    using Named = std::vector<const PlacedValue*>;
    std::map<std::string_view, std::pair<Named, Named>> by_name;
    for (const PlacedValue& each : now) {
      by_name[each.name].first.push_back(&each);
      current_.insert(each.value);
    }
    for (const PlacedValue& each : then)
      by_name[each.name].second.push_back(&each);
    for (const auto& [name, sides] : by_name) {
      const auto& [current, earlier] = sides;
      std::set<std::string_view> known;
      for (const PlacedValue* const each : earlier)
        known.insert(each->value);
      const auto is_new = [&](const PlacedValue* one) { return !known.contains(one->value); };
      // Values of one name are paired in their order, unless some were added, removed or moved.
      const bool is_in_order = std::ranges::equal(
          current, earlier,
          [&](const PlacedValue* one, const PlacedValue* old) { return one->value == old->value || is_new(one); });
      const Kind otherwise = std::ranges::any_of(current, is_new) ? Kind::ambiguous : Kind::added;
      for (std::size_t i = 0; i < earlier.size(); ++i)
        is_in_order ? add_pair(current[i]->value, *earlier[i], current[i]->text) : add_single(otherwise, *earlier[i]);
    }
  }

  void add_single(Kind kind, const PlacedValue& old) {
    if (!current_.contains(old.value) && has_password(old.name, old.value)) found.push_back({.kind = kind, .old = old});
  }

  void add_pair(std::string_view current, const PlacedValue& old, const std::optional<TextValue>& text = {}) {
    if (current == old.value) return;
    std::string kept(current);
    const bool is_file =
        trim(current).contains('\n') && trim(old.value).contains('\n') && !current.contains("-----BEGIN ");
    if (is_file && !is_embedded_) {
      const OldPasswords inside = PasswordSearch({Format::text, current}, {Format::text, old.value}, true).found;
      if (has_kind(inside, Kind::ambiguous)) return add_single(Kind::ambiguous, old);
      if (!inside.empty()) kept = text_with_kept_passwords(old.value, inside);
      if (!inside.empty() && kept == old.value) return add_single(Kind::added, old);
      if (inside.empty() && !is_readable_secret(old.name, "secret")) return;
    } else if (!has_password(old.name, current) && !has_password(old.name, old.value)) {
      return;
    } else if (!is_readable_secret(old.name, "secret")) {
      // The host of an address goes back, and only its password stays.
      const auto theirs = passwords_inside(current), own = passwords_inside(old.value);
      std::vector<std::pair<std::string_view, std::string>> parts;
      for (std::size_t i = 0; theirs.size() == own.size() && i < own.size(); ++i)
        parts.emplace_back(own[i], theirs[i]);
      if (!parts.empty()) kept = with_parts(old.value, std::move(parts));
    }
    if (kept == old.value) return;
    // A whole value keeps its quotes.
    if (old.text)
      kept = text && kept == current ? std::string(text->written)
                                     : with_parts(old.text->written, {{old.text->value, kept}});
    const bool is_opened =
        is_encrypted_value(current) && !is_encrypted_value(old.value) && has_password(old.name, old.value);
    found.push_back(
        {.kind = is_opened ? Kind::replaces_encrypted : Kind::replaces, .old = old, .kept = std::move(kept)});
  }

  const bool is_embedded_;
  std::set<std::string> current_;  // all values of the current content
};

std::string name_of_password(const PlacedValue& value, std::string_view content) {
  // What looks like a name can be a part of the password.
  if (value.text && (value.text->name == kUnnamedLine || is_plain_secret("", value.text->name)))
    return fmt::format("line {}", std::count(content.begin(), value.text->written.begin(), '\n') + 1);
  return printable(value.name, kLongestPasswordKey) + document_suffix(value.document);
}

bool is_other_credential_file(const std::string& name, std::string_view now, std::string_view then) {
  return now != then && is_credential_file(name, now);
}

}  // namespace

std::vector<Error> warnings_of_old_passwords(const Call& call, const Release& now, const Release& then) {
  const std::string &current = open_content(call, now), &earlier = open_content(call, then);
  std::map<OldPassword::Kind, std::vector<std::string>> names;
  if (is_other_credential_file(now.key.name, current, earlier)) {
    names[OldPassword::Kind::replaces].push_back(now.key.name);
  } else {
    const PasswordSearch search({now.format, current}, {then.format, earlier});
    for (const OldPassword& each : search.found) {
      std::vector<std::string>& list = names[each.kind];
      if (list.size() <= kNamedPasswords)
        list.push_back(list.size() == kNamedPasswords ? "…" : name_of_password(each.old, earlier));
    }
  }
  const std::string& key = now.key_text;
  std::vector<Error> warnings;
  for (const auto& [kind, list] : names) {
    switch (kind) {
      case OldPassword::Kind::replaces:
        warnings.push_back(errors::RollbackRestoresPassword{.key = key, .names = list});
        break;
      case OldPassword::Kind::replaces_encrypted:
        warnings.push_back(errors::RollbackRestoresClearPassword{.key = key, .names = list});
        break;
      case OldPassword::Kind::ambiguous:
        warnings.push_back(errors::RollbackPasswordAmbiguous{.key = key, .names = list});
        break;
      case OldPassword::Kind::added:
        warnings.push_back(errors::RollbackAddsPassword{.key = key, .names = list});
        break;
    }
  }
  return warnings;
}

Result<ReleasePtr> with_current_passwords(const Call& call, const ReleasePtr& now, const ReleasePtr& then,
                                          const Deadline& until) {
  const std::string &current = open_content(call, *now), &earlier = open_content(call, *then);
  if (is_other_credential_file(now->key.name, current, earlier)) return now;
  const auto replaced_in = [&](std::string_view content) {
    OldPasswords found = PasswordSearch({now->format, current}, {then->format, content}).found;
    std::erase_if(found, [](const OldPassword& each) { return each.kind == OldPassword::Kind::added; });
    return found;
  };
  const auto refuse = [&] {
    return fail(errors::RollbackCannotKeepPasswords{.key = now->key_text, .version = then->version});
  };
  const OldPasswords passwords = replaced_in(earlier);
  if (passwords.empty()) return then;
  if (passwords.size() > kKeptPasswords || has_kind(passwords, OldPassword::Kind::ambiguous)) return refuse();
  std::string content = earlier;
  if (has_flat_keys(then->format)) {
    const RepeatedKeys repeated = repeated_keys(then->format, content);
    for (const OldPassword& each : passwords) {
      if (until.passed()) return fail(errors::CompareTimeout{});
      if (repeated.contains({each.old.document, each.old.key})) continue;  // it follows its anchor
      auto changed = set_text_of_key(then->format, content, each.old.document, each.old.key, each.kept);
      if (!changed) return refuse();
      content = *std::move(changed);
    }
  } else {
    content = text_with_kept_passwords(earlier, passwords);
  }
  if (!check_format(then->format, content) || !replaced_in(content).empty()) return refuse();
  auto kept = std::make_shared<Release>(*then);
  kept->size = content.size();
  kept->md5 = md5_hex(content);
  kept->sha256 = sha256_hex(content);
  kept->content = std::move(content);
  return kept;
}

}  // namespace cc::service
