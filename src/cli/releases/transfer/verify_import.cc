#include "cli/releases/transfer/verify_import.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <tuple>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/clock.h"
#include "base/system/file.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "client/importers/server.h"
#include "client/importers/spring_files.h"
#include "client/importers/verification.h"
#include "contract/gray/gray.h"
#include "server/identity/signed_request.h"

namespace cc::cli {
namespace {

using importers::ClientRead;
using importers::Difference;

using ApolloSecrets = std::map<std::string, std::string>;  // by application

Result<ApolloSecrets> read_apollo_secrets(const std::string& file) {
  ApolloSecrets secrets;
  if (file.empty()) return secrets;
  TRY(const std::string text, read_file(file));
  for (const std::string_view line : split(text, '\n')) {
    if (trim(line).empty()) continue;
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos)
      return wrong_usage(translated("{}: write APPLICATION=SECRET on each line", file));
    secrets.emplace(trim(line.substr(0, equals)), trim(line.substr(equals + 1)));
  }
  return secrets;
}

importers::Headers apollo_signature(const ApolloSecrets& secrets, const importers::Server& server,
                                    const ClientRead& read) {
  const auto secret = secrets.find(read.application);
  if (secret == secrets.end()) return {};
  const std::string timestamp = std::to_string(SystemClock().wall().time_since_epoch().count());
  const std::string signature = identity::sign_target(secret->second, timestamp, server.base() + read.old_target);
  return {{"Authorization", fmt::format("Apollo {}:{}", read.application, signature)}, {"Timestamp", timestamp}};
}

// The server that applications use. Null for a source that is compared without one.
Result<std::shared_ptr<importers::Server>> server_of_applications(const SourceOption& option,
                                                                  const ThirdPartySource& source) {
  if (!option.server.empty()) {
    TRY(importers::Server server, source.kind == importers::Kind::spring
                                      ? importers::connect_to_spring(option.server, source.options)
                                      : importers::Server::make(option.server, option.ca_file));
    return std::make_shared<importers::Server>(std::move(server));
  }
  if (source.kind == importers::Kind::apollo && !source.found.server) {
    return wrong_usage(translated(
        "applications do not read from this server of Apollo: add the URL of the config service with --source-server"));
  }
  return source.found.server;
}

Result<std::vector<ConfigKey>> keys_to_verify(Session& session, const ThirdPartySource& source) {
  TRY(const auto configs, session.list(contract::kListConfigs, {{source.options.target.environment}}));
  std::vector<ConfigKey> keys;
  for (const contract::Config& each : configs) {
    TRY(ConfigKey key, parse_key(each.key));
    if (source.selects(key)) keys.push_back(std::move(key));
  }
  return keys;
}

// Instances of a gray release get another content than this program.
Result<std::vector<Difference>> gray_releases_here(Session& session, const ThirdPartySource& source) {
  const ImportTarget& target = source.options.target;
  std::set<std::string> applications(source.options.applications.begin(), source.options.applications.end());
  for (const importers::Config& each : source.found.configs)
    applications.insert(each.application);
  if (source.kind == importers::Kind::apollo || source.kind == importers::Kind::spring)
    applications.insert(target.shared_application);
  TRY(const auto found, session.call(contract::kListGrayReleases, {.prefix = target.environment + "/"}));
  std::vector<Difference> out;
  for (const GrayRelease& each : found.items) {
    TRY(const ConfigKey key, parse_key(each.key));
    if (applications.contains(key.application) && source.selects(key))
      out.push_back({.read = key.to_string(), .kind = Difference::Kind::new_gray_release});
  }
  return out;
}

// --- the report ---

struct DifferenceWords {
  std::string_view name;  // in JSON
  std::string text;
};

DifferenceWords words_of(const Difference& difference) {
  const std::string& detail = difference.detail;
  switch (difference.kind) {
    case Difference::Kind::missing:
      return {"missing", translated("missing here")};
    case Difference::Kind::extra:
      return {"extra", translated("only here")};
    case Difference::Kind::type:
      return {"type", translated("another type: {}", detail)};
    case Difference::Kind::text:
      return {"text", translated("another text, from line {}", detail)};
    case Difference::Kind::old_server_failed:
      return {"old_server_failed", translated("not checked: the old server sent no config (status {})", detail)};
    case Difference::Kind::new_server_failed:
      return {"new_server_failed", translated("not checked: config-center sent no config (status {})", detail)};
    case Difference::Kind::old_gray_release:
      return {"old_gray_release", translated("not checked: has a gray release on the old server")};
    case Difference::Kind::new_gray_release:
      return {"new_gray_release", translated("not checked: has a gray release here")};
    case Difference::Kind::unknown_gray_releases:
      return {"unknown_gray_releases", translated("not checked: the old server does not tell its gray releases")};
    case Difference::Kind::value:
      break;
  }
  return {"value", translated("another value")};
}

// A key of a shared config differs in many requests, and has one row.
std::string table_of_differences(const std::vector<Difference>& differences) {
  std::vector<std::pair<const Difference*, std::size_t>> rows;  // with the number of further requests
  std::map<std::tuple<std::string, Difference::Kind, std::string>, std::size_t> places;
  for (const Difference& each : differences) {
    const auto [place, is_new] = places.try_emplace({each.key, each.kind, each.detail}, rows.size());
    if (is_new || each.key.empty()) {
      rows.emplace_back(&each, 0);
    } else {
      ++rows[place->second].second;
    }
  }
  Table table(columns({"REQUEST", "KEY", "DIFFERENCE"}));
  for (const auto& [first, more] : rows)
    table.add({first->read + (more > 0 ? translated(" and {} more", more) : ""), first->key, words_of(*first).text});
  return rows.empty() ? "" : table.to_text();
}

Verification verification_of(const importers::VerificationPlan& plan, std::size_t keys) {
  boost::json::array requests, differences, unchecked;
  for (const ClientRead& read : plan.reads)
    requests.push_back({{"request", read.name}, {"path", read.new_target}});
  for (const Difference& each : plan.differences) {
    boost::json::object item{{"request", each.read}, {"kind", words_of(each).name}};
    if (!each.key.empty()) item["key"] = each.key;
    if (!each.detail.empty()) item["detail"] = each.detail;
    (each.is_unchecked() ? unchecked : differences).push_back(std::move(item));
  }
  const bool equal = plan.differences.empty();
  const std::string summary =
      equal ? translated("no differences; requests: {}, keys in them: {}\n", requests.size(), keys)
            : translated("differences: {}, not checked: {}; requests: {}, keys in them: {}\n", differences.size(),
                         unchecked.size(), requests.size(), keys);
  return {.json = {{"equal", equal},
                   {"keys", keys},
                   {"differences", std::move(differences)},
                   {"unchecked", std::move(unchecked)},
                   {"requests", std::move(requests)}},
          .text = table_of_differences(plan.differences) + summary,
          .equal = equal};
}

void tell_limits(const ThirdPartySource& source) {
  if (source.excluded > 0) fmt::print(stderr, "{}\n", translated("excluded from the comparison: {}", source.excluded));
  if (source.kind == importers::Kind::consul) {
    fmt::print(stderr, "{}\n",
               translated("the keys have new names here, which clients of Consul must use: -o json lists them"));
  } else if (source.kind == importers::Kind::spring && !source.options.url.empty()) {
    fmt::print(stderr, "{}\n",
               translated("a Spring server lists neither profiles nor plain files: to check all of them, give the "
                          "repository as the source, and the server with --source-server"));
  }
}

}  // namespace

Result<> check_verifiable(const SourceOption& option, const std::string& from) {
  if (option.kind.empty())
    return wrong_usage(translated("give the product of this server: --from apollo, consul, nacos or spring"));
  const bool needs_server = option.kind == "apollo" || option.kind == "spring";
  if (!option.server.empty() && (!needs_server || !is_server_url(option.server)))
    return wrong_usage(translated("--source-server takes the URL of Spring's server or of Apollo's config service"));
  if (needs_server && option.server.empty() && !is_server_url(from)) {
    return wrong_usage(
        translated("files do not show what applications read: add the URL of their server with --source-server"));
  }
  return {};
}

Result<Verification> verify_import(Session& session, const SourceOption& option, const ThirdPartySource& source) {
  TRY(const std::shared_ptr<importers::Server> server, server_of_applications(option, source));
  TRY(const ApolloSecrets secrets, read_apollo_secrets(option.secrets_file));
  TRY(const std::vector<ConfigKey> here, keys_to_verify(session, source));
  const bool is_nacos = source.kind == importers::Kind::nacos;
  const importers::SendRead to_old_server = [&](const ClientRead& read) {
    return is_nacos ? importers::read_from_nacos(*server, read)
                    : server->send("GET", read.old_target, {}, apollo_signature(secrets, *server, read));
  };
  const importers::SendRead to_new_server = [&](const ClientRead& read) {
    return session.send({.target = read.new_target});
  };

  importers::VerificationPlan plan = importers::plan_verification(source.kind, source.options, source.found, here);
  TRY(const std::vector<Difference> gray, gray_releases_here(session, source));
  plan.differences.insert(plan.differences.end(), gray.begin(), gray.end());
  tell_limits(source);
  bool any_existed = false;
  std::size_t keys = 0;
  Progress progress(translated("comparing"), plan.reads.size());
  for (const ClientRead& read : plan.reads) {
    TRY(const importers::ReadOutcome outcome, importers::verify_read(read, to_old_server, to_new_server));
    plan.differences.insert(plan.differences.end(), outcome.differences.begin(), outcome.differences.end());
    any_existed = any_existed || outcome.existed;
    keys += outcome.keys;
    progress.advance();
  }
  if (!any_existed && plan.differences.empty())
    return fail(Code::not_found, translated("the source has nothing to compare: check its address and the options"));
  return verification_of(plan, keys);
}

}  // namespace cc::cli
