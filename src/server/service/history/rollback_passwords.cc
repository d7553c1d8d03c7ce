#include "server/service/history/rollback_passwords.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "documents/diff/key_diff.h"
#include "documents/diff/key_matching.h"
#include "documents/edit/copy_keys.h"
#include "documents/edit/set_document_values.h"
#include "documents/formats/format.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/text_values.h"
#include "documents/keys/value_kind.h"
#include "documents/search/plaintext_secrets.h"
#include "server/service/checks/content_policy.h"
#include "server/service/configs/errors.h"
#include "server/service/history/history_source.h"
#include "server/service/secrets/secret_access.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxListedPasswords = 20, kMaxKeptPasswords = 200, kMaxPasswordKey = 200;

struct PasswordSide {
  ConfigFormat format;
  std::string_view content;
};

// A value of one of the two contents.
struct LocatedValue {
  std::string name, value;  // `name`: for should_report_as_secret()
  std::size_t document = 0;
  std::string key{};                     // if the format has flat keys
  std::optional<TextAssignment> text{};  // otherwise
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
  LocatedValue old;
  // For the first two kinds, the value with the current password. In plain text, it replaces TextAssignment::raw_value.
  std::string replacement{};
};
using OldPasswords = std::vector<OldPassword>;

bool has_password(std::string_view name, std::string_view value) {
  return is_encrypted_value(value) || should_report_as_secret(name, value);
}

// The passwords in an address or a connection string: "postgres://shop:x@db", "Server=db;Password=x".
std::vector<std::string_view> find_embedded_passwords(std::string_view value) {
  std::vector<std::string_view> found;
  for (std::size_t begin = 0, end = 0; begin < value.size(); begin = end + 1) {
    end = std::min(value.find_first_of(value.contains(';') ? ";" : " ,&?", begin), value.size());
    const std::string_view part = value.substr(begin, end - begin);
    const std::size_t slashes = part.find("://"), at = part.rfind('@'), equals = part.find('=');
    if (slashes != std::string_view::npos && at != std::string_view::npos) {
      if (const std::size_t colon = part.find(':', slashes + 1); colon < at)
        found.push_back(part.substr(colon + 1, at - colon - 1));
    } else if (equals != std::string_view::npos && should_report_as_secret(part.substr(0, equals), "secret")) {
      found.push_back(part.substr(equals + 1));
    }
  }
  return found;
}

// `text` with replacements for some of its parts.
std::string replace_parts(std::string_view text, std::vector<std::pair<std::string_view, std::string>> parts) {
  std::ranges::sort(parts, {}, [](const auto& entry) { return entry.first.data(); });
  std::string result;
  const char* from = text.data();
  for (const auto& [part, replacement] : parts)
    result.append(std::exchange(from, part.data() + part.size()), part.begin()).append(replacement);
  return result.append(from, text.data() + text.size());
}

// `passwords` must come from a format that cannot be flattened.
std::string substitute_passwords(std::string_view target, const OldPasswords& passwords) {
  std::vector<std::pair<std::string_view, std::string>> parts;
  for (const OldPassword& entry : passwords) {
    if (entry.kind != OldPassword::Kind::added) parts.emplace_back(entry.old.text->raw_value, entry.replacement);
  }
  return replace_parts(target, std::move(parts));
}

bool has_kind(const OldPasswords& passwords, OldPassword::Kind kind) {
  return std::ranges::count(passwords, kind, &OldPassword::kind) != 0;
}

std::vector<LocatedValue> locate_values(const FlatDocuments& documents) {
  std::vector<LocatedValue> values;
  for (std::size_t i = 0; i < documents.size(); ++i) {
    const KeyIndex by_key(documents[i].keys);
    for (const FlatKeyValue& entry : documents[i].keys)
      values.push_back(
          {.name = effective_key_name(by_key, entry.key), .value = entry.value, .document = i, .key = entry.key});
  }
  return values;
}

std::vector<LocatedValue> locate_values(PasswordSide side) {
  if (can_flatten(side.format))
    return locate_values(flatten_config(side.format, side.content).value_or(FlatDocuments()));
  std::vector<LocatedValue> values;
  for (const TextAssignment& entry : extract_text_assignments(side.format, side.content)) {
    if (entry.name != kValueOnlyLineKey || has_password("", entry.value))
      values.push_back({.name = entry.parent_path + entry.name, .value = std::string(entry.value), .text = entry});
  }
  return values;
}

// Pairs the values of two contents, and finds those with another password. Takes near-linear time.
class PasswordSearch {
 public:
  // A blind search takes all passwords as different, so its result confirms no guess.
  enum class Mode : unsigned char { comparing, blind };
  // `is_embedded`: both are values of other contents.
  PasswordSearch(PasswordSide latest, PasswordSide target, Mode mode = Mode::comparing, bool is_embedded = false)
      : mode_(mode), is_embedded_(is_embedded) {
    if (can_flatten(latest.format) && can_flatten(target.format)) {
      pair_by_key(flatten_config(latest.format, latest.content).value_or(FlatDocuments()),
                  flatten_config(target.format, target.content).value_or(FlatDocuments()));
    } else {
      pair_by_name(locate_values(latest), locate_values(target));
    }
  }

  OldPasswords found;

 private:
  using Kind = OldPassword::Kind;

  bool is_same(std::string_view one, std::string_view other) const { return mode_ != Mode::blind && one == other; }

  void pair_by_key(const FlatDocuments& latest, const FlatDocuments& target) {
    const KeyMatching pairing(latest, target);
    std::vector<KeyIndex> current;
    for (const FlatDocument& document : latest) {
      current.emplace_back(document.keys);
      for (const FlatKeyValue& entry : document.keys)
        current_.insert(entry.value);
    }
    for (const LocatedValue& old : locate_values(target)) {
      if (const FlatKeyValue* const other = pairing.counterpart_value(KeyMatching::after, old.document, old.key)) {
        add_pair(other->value, old);
        continue;
      }
      // Two passwords in a list are not similar, so they are paired by their position.
      const std::size_t index = old.key.ends_with(']') ? old.key.rfind('[') : std::string::npos;
      if (const auto list = index == std::string::npos
                                ? std::nullopt
                                : pairing.counterpart_key(KeyMatching::after, old.document, old.key.substr(0, index))) {
        const std::size_t document = *pairing.counterpart_document(KeyMatching::after, old.document);
        const FlatKeyValue* const item = current[document].find(*list + old.key.substr(index));
        if (item != nullptr && !pairing.counterpart_value(KeyMatching::before, document, item->key) &&
            has_password(old.name, old.value) && has_password(old.name, item->value)) {
          add_pair(item->value, old);
          continue;
        }
      }
      add_single(Kind::added, old);
    }
  }

  void pair_by_name(const std::vector<LocatedValue>& latest, const std::vector<LocatedValue>& target) {
    using ValueList = std::vector<const LocatedValue*>;
    std::map<std::string_view, std::pair<ValueList, ValueList>> by_name;
    for (const LocatedValue& entry : latest) {
      by_name[entry.name].first.push_back(&entry);
      current_.insert(entry.value);
    }
    for (const LocatedValue& entry : target)
      by_name[entry.name].second.push_back(&entry);
    for (const auto& [name, sides] : by_name) {
      const auto& [current, earlier] = sides;
      std::set<std::string_view> known;
      for (const LocatedValue* const entry : earlier)
        known.insert(entry->value);
      const auto is_new = [&](const LocatedValue* value) {
        return mode_ == Mode::blind || !known.contains(value->value);
      };
      // Values of one name are paired in their order, unless some were added, removed or moved.
      const bool is_in_order =
          (mode_ != Mode::blind || current.size() == 1) &&
          std::ranges::equal(current, earlier, [&](const LocatedValue* value, const LocatedValue* old) {
            return value->value == old->value || is_new(value);
          });
      const Kind fallback_kind = std::ranges::any_of(current, is_new) ? Kind::ambiguous : Kind::added;
      for (std::size_t i = 0; i < earlier.size(); ++i)
        is_in_order ? add_pair(current[i]->value, *earlier[i], current[i]->text)
                    : add_single(fallback_kind, *earlier[i]);
    }
  }

  void add_single(Kind kind, const LocatedValue& old) {
    if ((mode_ == Mode::blind || !current_.contains(old.value)) && has_password(old.name, old.value))
      found.push_back({.kind = kind, .old = old});
  }

  void add_pair(std::string_view current, const LocatedValue& old, const std::optional<TextAssignment>& text = {}) {
    if (is_same(current, old.value)) return;
    std::string replacement(current);
    const bool is_file =
        trim(current).contains('\n') && trim(old.value).contains('\n') && !current.contains("-----BEGIN ");
    if (is_file && !is_embedded_) {
      const OldPasswords inside =
          PasswordSearch({ConfigFormat::text, current}, {ConfigFormat::text, old.value}, mode_, true).found;
      if (has_kind(inside, Kind::ambiguous)) return add_single(Kind::ambiguous, old);
      if (!inside.empty()) replacement = substitute_passwords(old.value, inside);
      if (!inside.empty() && is_same(replacement, old.value)) return add_single(Kind::added, old);
      if (inside.empty() && !should_report_as_secret(old.name, "secret")) return;
    } else if (!has_password(old.name, current) && !has_password(old.name, old.value)) {
      return;
    } else if (!should_report_as_secret(old.name, "secret")) {
      // The host of an address goes back, and only its password stays.
      const auto current_passwords = find_embedded_passwords(current),
                 old_passwords = find_embedded_passwords(old.value);
      std::vector<std::pair<std::string_view, std::string>> parts;
      for (std::size_t i = 0; current_passwords.size() == old_passwords.size() && i < old_passwords.size(); ++i)
        parts.emplace_back(old_passwords[i], current_passwords[i]);
      if (!parts.empty()) replacement = replace_parts(old.value, std::move(parts));
    }
    if (is_same(replacement, old.value)) return;
    // A whole value keeps its quotes.
    if (old.text)
      replacement = text && replacement == current
                        ? std::string(text->raw_value)
                        : replace_parts(old.text->raw_value, {{old.text->value, replacement}});
    const bool exposes_plaintext =
        is_encrypted_value(current) && !is_encrypted_value(old.value) && has_password(old.name, old.value);
    found.push_back({.kind = exposes_plaintext ? Kind::replaces_encrypted : Kind::replaces,
                     .old = old,
                     .replacement = std::move(replacement)});
  }

  const Mode mode_;
  const bool is_embedded_;
  std::set<std::string> current_;  // all values of the current content
};

std::string password_label(const LocatedValue& value, std::string_view content) {
  // What looks like a name can be a part of the password.
  if (value.text && (value.text->name == kValueOnlyLineKey || is_plaintext_secret("", value.text->name)))
    return fmt::format("line {}", std::count(content.begin(), value.text->raw_value.begin(), '\n') + 1);
  return escape_unprintable(value.name, kMaxPasswordKey) + format_document_number_suffix(value.document);
}

// The user in an address such as "postgres://shop:x@db", or "".
std::string_view find_url_user(std::string_view value) {
  const std::size_t slashes = value.find("://");
  if (slashes == std::string_view::npos || !value.contains('@')) return {};
  const std::string_view rest = value.substr(slashes + 3);
  return rest.substr(0, rest.find_first_of(":@"));
}

// Returns true if the current value cannot work in the earlier content: it is the password of another user, or refers
// to a key that only the current content has. Both maps are by lowercase key.
bool is_out_of_place(const OldPassword& entry, const std::map<std::string, std::string>& current,
                     const std::map<std::string, std::string>& earlier) {
  const auto differs = [&](const std::string& key, const auto& part) {
    return current.contains(key) && earlier.contains(key) && part(current.at(key)) != part(earlier.at(key));
  };
  const std::string key = to_ascii_lower(entry.old.name);
  if (differs(key, find_url_user)) return true;
  for (const std::string_view suffix : {"password", "passwd", "pass", "pwd"}) {
    for (const char* const user : {"user", "username", "user-name", "user_name"}) {
      if (key.ends_with(suffix) && differs(key.substr(0, key.size() - suffix.size()) + user, std::identity()))
        return true;
    }
  }
  const std::string value = to_ascii_lower(entry.replacement);
  for (std::size_t at = value.find("${"); at != std::string::npos; at = value.find("${", at + 1)) {
    const std::string name = value.substr(at + 2, value.find_first_of(":}", at) - at - 2);
    if (current.contains(name) && !earlier.contains(name)) return true;
  }
  return false;
}

// Such passwords can only go back together with the rest.
bool has_password_out_of_place(PasswordSide latest, PasswordSide target, const OldPasswords& passwords) {
  const auto index = [](PasswordSide side) {
    std::map<std::string, std::string> values;
    for (LocatedValue& entry : locate_values(side))
      values.emplace(to_ascii_lower(entry.name), std::move(entry.value));
    return values;
  };
  const auto current = index(latest), earlier = index(target);
  return std::ranges::any_of(passwords,
                             [&](const OldPassword& entry) { return is_out_of_place(entry, current, earlier); });
}

// A secret text of one word is a password, whatever its name. Two values of one setting, such as "mode=a", are not.
bool is_secret_word(const Release& latest, std::string_view current, std::string_view earlier) {
  const auto is_word = [](std::string_view text) {
    return !trim(text).empty() && trim(text).find_first_of(" \t\n") == std::string_view::npos;
  };
  const std::size_t equals = current.find_first_of("=:");
  return latest.is_secret && latest.format == ConfigFormat::text && is_word(current) && is_word(earlier) &&
         (equals == std::string_view::npos || !earlier.starts_with(current.substr(0, equals + 1)));
}

bool is_changed_credential_file(const Release& latest, const Release& target, std::string_view current,
                                std::string_view earlier) {
  // What a Nacos client has encrypted is a whole config, and opens only with its own data key.
  return current != earlier && latest.encrypted_data_key.empty() && target.encrypted_data_key.empty() &&
         (is_credential_file(latest.address.name, current) || is_secret_word(latest, current, earlier));
}

}  // namespace

std::vector<Error> collect_restored_password_warnings(const RequestContext& ctx, const Release& latest,
                                                      const Release& target) {
  const std::string &current = reveal_content(ctx, latest), &earlier = reveal_content(ctx, target);
  std::map<OldPassword::Kind, std::vector<std::string>> names;
  if (is_changed_credential_file(latest, target, current, earlier)) {
    names[OldPassword::Kind::replaces].push_back(latest.address.name);
  } else {
    const PasswordSearch search({latest.format, current}, {target.format, earlier});
    for (const OldPassword& entry : search.found) {
      std::vector<std::string>& list = names[entry.kind];
      if (list.size() <= kMaxListedPasswords)
        list.push_back(list.size() == kMaxListedPasswords ? "…" : password_label(entry.old, earlier));
    }
  }
  const std::string& key = latest.address_text;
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

Result<KeptPasswords> keep_current_passwords(const RequestContext& ctx, const HistorySource& history, ReleasePtr latest,
                                             const ReleasePtr& target) {
  const Deadline& deadline = history.deadline();
  const bool is_deleted = latest->deleted;
  if (is_deleted && latest->number != target->number) {
    auto last = history.load_release(latest->address, latest->number);
    if (!last && last.error().code == Code::not_found) return KeptPasswords{.release = target};
    TRYV(last);
    latest = std::move(last->value);
  }
  if (latest->load_error || latest->number == target->number) return KeptPasswords{.release = target};
  ContentPolicy policy;
  const std::string &current = read_content_for_validation(ctx, *latest, policy),
                    &earlier = read_content_for_validation(ctx, *target, policy);
  const auto keep = [&](std::string content, std::vector<std::string> names) {
    KeptPasswords kept{.names = std::move(names),
                       .leaves_nothing = !is_deleted && content == current && latest->format == target->format};
    if (policy.redact_errors) kept = {};
    auto result = std::make_shared<Release>(*target);
    result->size_bytes = content.size();
    result->md5 = md5_hex(content);
    result->sha256 = sha256_hex(content);
    result->content = std::move(content);
    kept.release = std::move(result);
    return kept;
  };
  if (is_changed_credential_file(*latest, *target, current, earlier)) return keep(current, {latest->address.name});
  const auto find_replaced = [&](std::string_view content, PasswordSearch::Mode mode) {
    OldPasswords found = PasswordSearch({latest->format, current}, {target->format, content}, mode).found;
    std::erase_if(found, [](const OldPassword& entry) { return entry.kind == OldPassword::Kind::added; });
    return found;
  };
  const auto can_keep = [&](const OldPasswords& found) {
    return found.size() <= kMaxKeptPasswords && !has_kind(found, OldPassword::Kind::ambiguous) &&
           !has_password_out_of_place({latest->format, current}, {target->format, earlier}, found);
  };
  const errors::RollbackCannotKeepPasswords refusal{.key = latest->address_text, .version = target->number};
  // For a hidden content, the refusal must not depend on whether the passwords differ.
  if (policy.redact_errors && !can_keep(find_replaced(earlier, PasswordSearch::Mode::blind))) return fail(refusal);
  const OldPasswords passwords = find_replaced(earlier, PasswordSearch::Mode::comparing);
  if (passwords.empty()) return KeptPasswords{.release = target};
  if (!can_keep(passwords)) return fail(refusal);
  std::string content = earlier;
  if (can_flatten(target->format)) {
    const AliasTargetMap repeated = find_aliased_keys(target->format, content);
    std::vector<DocumentValue> values;
    for (const OldPassword& entry : passwords) {
      if (!repeated.contains({entry.old.document, entry.old.key}))  // An alias follows its anchor.
        values.push_back({entry.old.document, entry.old.key, entry.replacement});
    }
    content = set_document_values(target->format, content, values, deadline).value_or(content);
    if (deadline.is_expired()) return fail(errors::CompareTimeout{});
  } else {
    content = substitute_passwords(earlier, passwords);
  }
  if (!validate_syntax(target->format, content) || !find_replaced(content, PasswordSearch::Mode::comparing).empty())
    return fail(refusal);
  std::vector<std::string> names;
  for (const OldPassword& entry : passwords | std::views::take(kMaxListedPasswords))
    names.push_back(password_label(entry.old, earlier));
  return keep(std::move(content), std::move(names));
}

}  // namespace cc::service
