#include "cli/configs/address_glob.h"

#include <set>

#include <fnmatch.h>

#include "cli/address.h"
#include "cli/i18n.h"

namespace cc::cli {
namespace {

template <class Request, class Item>
Result<std::vector<Item>> list_matching(Session& session, const contract::Operation<Request, Page<Item>>& list,
                                        const std::string& pattern, std::string not_found_message) {
  const std::string environment = pattern.substr(0, pattern.find('/'));
  if (is_glob(environment)) return usage_error(tr("{}: the pattern must contain the name of one environment", pattern));
  // NOLINTNEXTLINE(cppcoreguidelines-slicing): the JSON is not needed
  TRY(std::vector<Item> items, session.list_all(list, {.filter = {.environment = environment}}));
  std::erase_if(items,
                [&](const Item& item) { return ::fnmatch(pattern.c_str(), item.address.c_str(), FNM_PATHNAME) != 0; });
  if (items.empty()) return fail(Code::not_found, std::move(not_found_message));
  return items;
}

}  // namespace

bool is_glob(std::string_view address) {
  return address.find_first_of("*?[") != std::string_view::npos;
}

Result<std::vector<contract::ConfigInfo>> list_matching_configs(Session& session, const std::string& pattern) {
  return list_matching(session, contract::kListConfigs, pattern, tr("no config matches {}", pattern));
}

Result<std::vector<Draft>> list_matching_drafts(Session& session, const std::string& pattern) {
  return list_matching(session, contract::kListDrafts, pattern, tr("no draft matches {}", pattern));
}

Result<std::vector<contract::EditRequest>> collect_draft_edits(Session& session,
                                                               const std::vector<std::string>& patterns) {
  std::vector<contract::EditRequest> edits;
  std::set<std::string> seen;
  for (const std::string& pattern : patterns) {
    TRY(const std::vector<Draft> drafts, list_matching_drafts(session, pattern));
    for (const Draft& draft : drafts) {
      if (!seen.insert(draft.address).second) continue;
      TRY(ConfigAddress address, parse_config_address(draft.address));
      edits.push_back({.address = std::move(address), .draft_revision = draft.revision});
    }
  }
  return edits;
}

}  // namespace cc::cli
