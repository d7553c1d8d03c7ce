#include "server/notifications/description.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/text/text.h"
#include "model/sealed.h"
#include "server/notifications/harmless_values.h"

namespace cc::notifications {
namespace {

constexpr std::size_t kMostKeys = 8, kMostComparisons = 1000;
constexpr std::size_t kLargestCompared = 256u << 10;  // maximum size in bytes of contents that are compared

void hide_values(ChangedKey& key) {
  if (key.before) key.before = std::string(kHiddenValue);
  if (key.after) key.after = std::string(kHiddenValue);
}

// In a properties file, any line of text is a key: one word has no value, and the padding of Base64 is read as "=".
bool is_bare_line(const std::optional<std::string>& value) {
  return !value || value->empty() || *value == "=";
}

ChangedKey harmless_part_of(ChangedKey key, bool of_properties) {
  const bool is_text = of_properties && is_bare_line(key.before) && is_bare_line(key.after);
  std::string name = is_text ? std::string(kHiddenValue) : harmless_key(key.key);
  const auto may_show = [&](const std::optional<std::string>& value) { return !value || is_harmless(key.key, *value); };
  if (name != key.key || !may_show(key.before) || !may_show(key.after)) hide_values(key);
  key.key = std::move(name);
  if (key.before) key.before = printable(*key.before);
  if (key.after) key.after = printable(*key.after);
  return key;
}

}  // namespace

ChangeDescriber::Compared ChangeDescriber::compare(const Release& before, const Release& after) {
  Compared compared;
  if (std::max(before.content.size(), after.content.size()) > kLargestCompared || is_sealed(before.content) ||
      is_sealed(after.content))
    return compared;
  auto changed = changed_keys(before.format, before.content, after.format, after.content);
  if (!changed) return compared;
  const bool of_properties = before.format == Format::properties || after.format == Format::properties;
  for (ChangedKey& each : *changed) {
    if (compared.keys.size() == kMostKeys) break;
    compared.keys.push_back(harmless_part_of(std::move(each), of_properties));
  }
  compared.more_keys = changed->size() - compared.keys.size();
  return compared;
}

Result<Change> ChangeDescriber::describe(AuditRecord record, bool with_keys, bool with_values,
                                         const Deadline& until) const {
  Change change{.record = std::move(record)};
  change.emergency = emergency_of(change.record);
  const bool is_of_config = change.record.action.starts_with("config.") || change.record.action == "gray.promote";
  if (!is_of_config || change.record.revision == 0) return change;
  const std::lock_guard lock(mutex_);
  // Read for each message, because the config can have become secret.
  TRY(const auto found, feed_.config_change(change.record.target, change.record.revision, until));
  change.secret = found.secret;
  if (!found.after) return change;
  change.version = found.after->version;
  change.comment = found.after->comment;
  change.rolled_back_from = found.after->rolled_back_from;
  if (!with_keys || found.secret || !found.before || found.after->deleted) return change;
  const std::pair<Revision, std::string> id(change.record.revision, change.record.target);
  auto known = compared_.find(id);
  if (known == compared_.end()) {
    if (compared_.size() == kMostComparisons) compared_.erase(compared_.begin());
    known = compared_.emplace(id, compare(*found.before, *found.after)).first;
  }
  change.keys = known->second.keys;
  change.more_keys = known->second.more_keys;
  if (!with_values) std::ranges::for_each(change.keys, hide_values);
  return change;
}

}  // namespace cc::notifications
