#include "server/archive/differences.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/archive/columns.h"
#include "store/state/history_columns.h"

namespace cc::archive {
namespace {

// A value as the archive stores it, for people.
template <class T>
std::string shown_value(const T& value) {
  if constexpr (std::same_as<T, Wall>) {
    return format_time(value);
  } else {
    return std::optional<std::string>(Sql<T>::text(value)).value_or("");
  }
}

// Collects the fields that differ.
class Comparison {
 public:
  template <class T>
  void field(std::string_view name, const T& here, const T& archived) {
    if (here == archived) return;
    text_ += fmt::format("{}{} is \"{}\", in the archive \"{}\"", text_.empty() ? "" : "; ", name, here, archived);
  }
  void columns(const auto& table, const auto& here, const auto& archived) {
    table.for_each([&](const auto& column) {
      if (here.*column.member != archived.*column.member)
        field(column.name, shown_value(here.*column.member), shown_value(archived.*column.member));
    });
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

std::uint64_t number_of(const state::FeedRelease& each) {
  return each.id;
}
std::uint64_t number_of(const AuditRecord& each) {
  return each.id;
}

std::string name_of(const state::FeedRelease& each) {
  return fmt::format("row {} ({} release {}{})", each.id, each.release->key_text, each.release->version,
                     each.release->deleted ? ", deleted" : "");
}
std::string name_of(const AuditRecord& each) {
  return fmt::format("audit record {} ({} {})", each.id, each.action, each.target);
}

std::string compare(const state::FeedRelease& a, const state::FeedRelease& b) {
  const Release& here = *a.release;
  const Release& archived = *b.release;
  Comparison of;
  of.field("key", here.key_text, archived.key_text);
  of.columns(state::kReleaseTable, here, archived);
  // Contents may be long or secret: only checksums are shown.
  if (here.content.unguarded() != archived.content.unguarded())
    of.field("content's sha256", here.sha256, sha256_hex(archived.content.unguarded()));
  return of.text();
}

std::string compare(const AuditRecord& here, const AuditRecord& archived) {
  Comparison of;
  of.columns(state::kAuditTable, here, archived);
  return of.text();
}

// requires: both are ordered by number.
template <class T>
std::vector<std::string> compare_all(const std::vector<T>& here, const std::vector<T>& archived) {
  std::vector<std::string> found;
  auto other = archived.begin();
  for (const T& each : here) {
    while (other != archived.end() && number_of(*other) < number_of(each))
      ++other;
    if (other == archived.end() || number_of(*other) != number_of(each)) {
      found.push_back(name_of(each) + " is not in the archive");
      continue;
    }
    if (const std::string text = compare(each, *other); !text.empty())
      found.push_back(fmt::format("{}: {}", name_of(each), text));
  }
  for (std::size_t i = 1; i < archived.size(); ++i) {
    if (number_of(archived[i]) == number_of(archived[i - 1]))
      found.push_back(name_of(archived[i]) + " is in the archive more than once");
  }
  return found;
}

}  // namespace

std::vector<std::string> differences(const std::vector<state::FeedRelease>& here,
                                     const std::vector<state::FeedRelease>& archived) {
  return compare_all(here, archived);
}

std::vector<std::string> differences(const std::vector<AuditRecord>& here, const std::vector<AuditRecord>& archived) {
  return compare_all(here, archived);
}

}  // namespace cc::archive
