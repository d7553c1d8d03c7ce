#include "cli/configs/config_name_patterns.h"

#include <fnmatch.h>

#include "cli/translated.h"

namespace cc::cli {
namespace {

template <class Request, class Item>
Result<std::vector<Item>> items_matching(Session& session, const contract::Operation<Request, Page<Item>>& list,
                                         const std::string& pattern, std::string when_none) {
  const std::string environment = pattern.substr(0, pattern.find('/'));
  if (is_pattern(environment))
    return wrong_usage(translated("{}: the pattern must contain the name of one environment", pattern));
  // NOLINTNEXTLINE(cppcoreguidelines-slicing): the JSON is not needed
  TRY(std::vector<Item> items, session.list(list, {.where = {.environment = environment}}));
  std::erase_if(items,
                [&](const Item& each) { return ::fnmatch(pattern.c_str(), each.key.c_str(), FNM_PATHNAME) != 0; });
  if (items.empty()) return fail(Code::not_found, std::move(when_none));
  return items;
}

}  // namespace

bool is_pattern(std::string_view key) {
  return key.find_first_of("*?[") != std::string_view::npos;
}

Result<std::vector<contract::Config>> matching_configs(Session& session, const std::string& pattern) {
  return items_matching(session, contract::kListConfigs, pattern, translated("no config matches {}", pattern));
}

Result<std::vector<Draft>> matching_drafts(Session& session, const std::string& pattern) {
  return items_matching(session, contract::kListDrafts, pattern, translated("no draft matches {}", pattern));
}

}  // namespace cc::cli
