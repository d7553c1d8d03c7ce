#include "server/service/checks/content_entries.h"

#include <utility>

#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/content_policy.h"
#include "server/service/checks/errors.h"
#include "server/service/run_on_worker.h"

namespace cc::service {
namespace {

// Aliases let a small content have many entries, and an I/O thread encodes the response.
constexpr std::size_t kMaxEntries = 50'000, kMaxEntryMebibytes = 8;
// A request that parses more than this does not use the pool for short jobs.
constexpr std::size_t kMaxShortJobBytes = 256 * 1024;

// What the entries of one response may still take.
class EntryBudget {
 public:
  Result<> spend(const std::vector<Entry>& entries) {
    std::size_t bytes = 0;
    for (const Entry& entry : entries)
      bytes += entry.section.size() + entry.key.size() + entry.value.size() + entry.comment.size();
    if (entries.size() > remaining_entries_ || bytes > remaining_bytes_)
      return fail(errors::TooManyEntries{.limit = kMaxEntries, .mebibytes = kMaxEntryMebibytes});
    remaining_entries_ -= entries.size();
    remaining_bytes_ -= bytes;
    return {};
  }

 private:
  std::size_t remaining_entries_ = kMaxEntries, remaining_bytes_ = kMaxEntryMebibytes << 20;
};

Result<> validate_counts(const contract::ListEntriesRequest& request) {
  std::size_t edit_count = 0;
  for (const contract::ContentWithEdits& item : request.items)
    edit_count += item.edits.size();
  if (request.items.size() <= contract::kMaxEntriesContents && edit_count <= contract::kMaxEntriesEdits) return {};
  return fail(
      errors::TooManyContentsOrEdits{.contents = contract::kMaxEntriesContents, .edits = contract::kMaxEntriesEdits});
}

WorkKind select_work_kind(const contract::ListEntriesRequest& request) {
  std::size_t parsed_bytes = 0;
  for (const contract::ContentWithEdits& item : request.items) {
    if (select_parse_work_kind(item.content) == WorkKind::parse) return WorkKind::parse;
    std::size_t bytes = item.content.size();
    parsed_bytes += bytes;
    for (const KeyEdit& edit : item.edits) {
      bytes += edit.key.size() + (edit.value ? edit.value->size() : 0);
      parsed_bytes += 2 * bytes;  // An edit parses the content before and after it.
    }
  }
  return parsed_bytes > kMaxShortJobBytes ? WorkKind::parse : WorkKind::validate;
}

// Fills in `result`, except for its error, which is returned.
Result<> edit_and_list(const SizeLimits& limits, contract::ContentWithEdits item, const Deadline& deadline,
                       EntryBudget& budget, contract::ContentEntries& result) {
  TRYV(validate_content_size(limits, item.content, "content"));
  if (!item.edits.empty()) {
    TRYV(check_deadline(deadline));
    TRY(item.content, edit_keys(item.format, item.content, item.edits, result.failed_edit_index.emplace()));
    result.failed_edit_index = item.edits.size() - 1;
    TRYV(validate_content_size(limits, item.content, "content"));
  }
  result.failed_edit_index.reset();
  TRY(std::vector<Entry> entries, list_entries(item.format, item.content));
  TRYV(budget.spend(entries));
  result.entries = std::move(entries);
  if (!item.edits.empty()) result.edited_content = std::move(item.content);
  return {};
}

}  // namespace

Task<Result<contract::ListEntriesResponse>> list_content_entries(ServiceContext& services, const RequestContext& ctx,
                                                                 contract::ListEntriesRequest request) {
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::config_check));
  CO_TRYV(validate_counts(request));
  const SizeLimits limits = services.limits;
  const auto list = [&](const Deadline& deadline) -> Result<contract::ListEntriesResponse> {
    contract::ListEntriesResponse response;
    EntryBudget budget;
    for (contract::ContentWithEdits& item : request.items) {
      contract::ContentEntries& result = response.items.emplace_back();
      if (auto listed = edit_and_list(limits, std::move(item), deadline, budget, result); !listed)
        result.error = std::move(listed).error();
      TRYV(check_deadline(deadline));
    }
    return response;
  };
  co_return co_await run_on_worker(services, ctx, select_work_kind(request), list);
}

}  // namespace cc::service
