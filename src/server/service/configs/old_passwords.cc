#include "server/service/configs/old_passwords.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "documents/keys/changed_keys.h"
#include "documents/keys/copy_keys.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/value_kind.h"
#include "server/service/configs/errors.h"
#include "store/sealing/sealed_values_in_text.h"

namespace cc::service {
namespace {

constexpr std::size_t kNamedPasswords = 20, kKeptPasswords = 200, kLongestPasswordKey = 200;

bool is_password_value(const std::string& key, const std::string& value) {
  return sealing::has_sealed_values(value) || is_plain_secret(key, value);
}

// The keys that have a value in both, at least one of which is a password.
std::vector<ChangedKey> changed_passwords(const Release& now, const Release& then) {
  auto keys = changed_keys(now.format, now.content, then.format, then.content).value_or(std::vector<ChangedKey>());
  std::erase_if(keys, [](const ChangedKey& each) {
    return each.kind != ChangedKey::Kind::value || !each.before || !each.after ||
           !(is_password_value(each.key, *each.before) || is_password_value(each.key, *each.after));
  });
  return keys;
}

// The document and the flat key of a row with this value, unless it is in a list.
std::optional<std::pair<std::size_t, std::string>> place_of_password(Format format, const FlatDocuments& documents,
                                                                     const std::string& row, const std::string& value) {
  for (std::size_t i = 0; i < documents.size(); ++i) {
    const std::string suffix = document_suffix(i);
    for (const FlatKey& each : documents[i].keys) {
      if (row.starts_with(each.key) && row == each.key + suffix && !each.key.contains('[') &&
          shown_value(format, each) == value)
        return std::pair(i, each.key);
    }
  }
  return std::nullopt;
}

bool is_other_credential_file(const Release& now, const Release& then) {
  return now.content != then.content && is_credential_file(now.key.name, now.content);
}

}  // namespace

std::vector<Error> warnings_of_old_passwords(const Release& now, const Release& then) {
  std::vector<std::string> in_clear, others;
  if (is_other_credential_file(now, then)) {
    others.push_back(now.key.name);
  } else {
    for (const ChangedKey& each : changed_passwords(now, then)) {
      const bool is_opened = sealing::has_sealed_values(*each.before) && is_plain_secret(each.key, *each.after);
      std::vector<std::string>& names = is_opened ? in_clear : others;
      if (names.size() < kNamedPasswords) names.push_back(printable(each.key, kLongestPasswordKey));
    }
  }
  std::vector<Error> warnings;
  if (!in_clear.empty())
    warnings.push_back(errors::RollbackRestoresClearPassword{.key = now.key_text, .names = in_clear});
  if (!others.empty()) warnings.push_back(errors::RollbackRestoresPassword{.key = now.key_text, .names = others});
  return warnings;
}

Result<ReleasePtr> with_current_passwords(const ReleasePtr& now, const ReleasePtr& then, const Deadline& until) {
  if (is_other_credential_file(*now, *then)) return now;
  const std::vector<ChangedKey> passwords = changed_passwords(*now, *then);
  if (passwords.empty()) return then;
  // It names no key, because the content may be hidden from the caller.
  const auto refuse = [&] {
    return fail(errors::RollbackCannotKeepPasswords{.key = now->key_text, .version = then->version});
  };
  if (now->format != then->format || !has_flat_keys(now->format) || passwords.size() > kKeptPasswords) return refuse();
  TRY(const FlatDocuments current, flatten(now->format, now->content));
  TRY(const FlatDocuments earlier, flatten(then->format, then->content));
  std::vector<CopiedKey> copied;
  for (const ChangedKey& each : passwords) {
    const auto from = place_of_password(now->format, current, each.key, *each.before);
    const auto into = place_of_password(then->format, earlier, each.key, *each.after);
    if (!from || !into) return refuse();
    copied.push_back(
        {.document = into->first, .key = into->second, .from_document = from->first, .from = from->second});
  }
  auto content = copy_keys(then->format, then->content, now->content, copied, until);
  if (!content) return refuse();
  auto kept = std::make_shared<Release>(*then);
  kept->content = *std::move(content);
  kept->size = kept->content.size();
  kept->md5 = md5_hex(kept->content);
  kept->sha256 = sha256_hex(kept->content);
  if (!changed_passwords(*now, *kept).empty()) return refuse();
  return kept;
}

}  // namespace cc::service
