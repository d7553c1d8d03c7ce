#include "server/archive/mismatches.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/archive/columns.h"
#include "store/state/tables/history_columns.h"

namespace cc::archive {
namespace {

// A value as the archive stores it, for people.
template <class T>
std::string format_value(const T& value) {
  if constexpr (std::same_as<T, Timestamp>) {
    return format_timestamp(value);
  } else {
    return std::optional<std::string>(SqlTraits<T>::to_sql(value)).value_or("");
  }
}

// Collects the fields that differ.
class FieldComparer {
 public:
  template <class T>
  void compare_field(std::string_view name, const T& local, const T& archived) {
    if (local == archived) return;
    text_ += fmt::format("{}{} is \"{}\", in the archive \"{}\"", text_.empty() ? "" : "; ", name, local, archived);
  }
  void compare_columns(const auto& table, const auto& local, const auto& archived) {
    table.for_each_column([&](const auto& column) {
      if (local.*column.member != archived.*column.member)
        compare_field(column.name, format_value(local.*column.member), format_value(archived.*column.member));
    });
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

std::string describe(const state::FeedRelease& record) {
  return fmt::format("row {} ({} release {}{})", record.id, record.release->address_text, record.release->number,
                     record.release->deleted ? ", deleted" : "");
}
std::string describe(const AuditRecord& record) {
  return fmt::format("audit record {} ({} {})", record.id, record.action, record.target);
}

std::string compare(const state::FeedRelease& a, const state::FeedRelease& b) {
  const Release& local = *a.release;
  const Release& archived = *b.release;
  FieldComparer comparer;
  comparer.compare_field("key", local.address_text, archived.address_text);
  // A release that version 1 has archived has got a higher change number since, in the state only.
  // NOLINTNEXTLINE(cppcoreguidelines-slicing): the contents are compared below
  ReleaseInfo expected = local;
  expected.change_number = std::min(local.change_number, archived.change_number);
  comparer.compare_columns(state::kReleaseTable, expected, static_cast<const ReleaseInfo&>(archived));
  // Contents may be long or secret: only checksums are shown.
  if (local.content.unchecked_bytes() != archived.content.unchecked_bytes())
    comparer.compare_field("content's sha256", local.sha256, sha256_hex(archived.content.unchecked_bytes()));
  return comparer.text();
}

std::string compare(const AuditRecord& local, const AuditRecord& archived) {
  FieldComparer comparer;
  comparer.compare_columns(state::kAuditTable, local, archived);
  return comparer.text();
}

// requires: both are ordered by number.
template <class T>
std::vector<std::string> compare_all(const std::vector<T>& local, const std::vector<T>& archived) {
  std::vector<std::string> found;
  auto other = archived.begin();
  for (const T& record : local) {
    while (other != archived.end() && other->id < record.id)
      ++other;
    if (other == archived.end() || other->id != record.id) {
      found.push_back(describe(record) + " is not in the archive");
      continue;
    }
    if (const std::string text = compare(record, *other); !text.empty())
      found.push_back(fmt::format("{}: {}", describe(record), text));
  }
  for (std::size_t i = 1; i < archived.size(); ++i) {
    if (archived[i].id == archived[i - 1].id)
      found.push_back(describe(archived[i]) + " is in the archive more than once");
  }
  return found;
}

}  // namespace

std::vector<std::string> find_mismatches(const std::vector<state::FeedRelease>& local,
                                         const std::vector<state::FeedRelease>& archived) {
  return compare_all(local, archived);
}

std::vector<std::string> find_mismatches(const std::vector<AuditRecord>& local,
                                         const std::vector<AuditRecord>& archived) {
  return compare_all(local, archived);
}

}  // namespace cc::archive
