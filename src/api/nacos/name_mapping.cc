#include "api/nacos/name_mapping.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/quote.h"
#include "service/configs/config_lookup.h"

namespace cc::api::nacos {
namespace {

constexpr std::string_view kPublic = "public";

bool is_allowed(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-' ||
         c == '.' || c == ':';
}

Result<> check_sent(std::string_view name, std::string_view what) {
  if (std::ranges::all_of(name, is_allowed)) return {};
  return fail(Code::invalid_argument,
              fmt::format("{} {} is invalid: letters, digits and _ - . : are allowed", what, quote(name)));
}

const std::string& renamed(const NameMapping::List& list, const std::string& name) {
  const auto at = list.find(name);
  return at == list.end() ? name : at->second;
}

}  // namespace

Result<NameMapping::List> NameMapping::parse_list(std::string_view text) {
  List list;
  if (trim(text).empty()) return list;
  for (const std::string_view one : split(text, ',')) {
    const std::size_t equals = one.find('=');
    const std::string_view theirs = trim(one.substr(0, equals));
    const std::string_view ours = equals == std::string_view::npos ? std::string_view() : trim(one.substr(equals + 1));
    if (theirs.empty() || ours.empty()) {
      return fail(Code::invalid_argument,
                  fmt::format("{} is invalid; write the name in Nacos, '=' and the name here, such as public=dev",
                              quote(trim(one))));
    }
    if (!list.emplace(theirs, ours).second)
      return fail(Code::invalid_argument, fmt::format("{} is there twice", quote(theirs)));
  }
  return list;
}

Result<NameMapping> NameMapping::parse(std::string_view namespaces, std::string_view groups,
                                       std::string_view data_ids) {
  NameMapping names;
  TRY(names.environments_, parse_list(namespaces));
  TRY(names.applications_, parse_list(groups));
  TRY(names.configs_, parse_list(data_ids));
  return names;
}

Result<ConfigKey> NameMapping::key_of(const Address& address) const {
  if (address.data_id.empty()) return fail(Code::invalid_argument, "dataId is missing");
  if (address.group.empty()) return fail(Code::invalid_argument, "group is missing");
  TRYV(check_sent(address.tenant, "namespace"));
  TRYV(check_sent(address.group, "group"));
  TRYV(check_sent(address.data_id, "dataId"));
  ConfigKey key{.environment = renamed(environments_, address.tenant.empty() ? std::string(kPublic) : address.tenant),
                .application = renamed(applications_, address.group),
                .cluster = std::string(service::kDefaultCluster),
                .name = renamed(configs_, address.data_id)};
  TRYV(check(key));
  return key;
}

}  // namespace cc::api::nacos
