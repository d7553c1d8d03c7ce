#include "client/agent/configs.h"

#include <algorithm>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "client/agent/errors.h"
#include "client/call.h"
#include "client/difference.h"
#include "contract/configs/watch.h"

namespace cc::agent {
namespace {

namespace json = boost::json;
using std::chrono::milliseconds;

constexpr milliseconds kLongPoll{60'000};
constexpr milliseconds kCatchUp{10'000};  // how long a server waits for min_revision
constexpr std::size_t kShownOfResponse = 80;
constexpr int kMaxRounds = 100;  // maximum rounds if configs change while they are read

// Of a node that has this revision; 0: any node.
http::ClientRequest from_revision(http::ClientRequest request, Revision revision) {
  if (revision == 0) return request;
  return client::consistent(std::move(request), {.consistency = {}, .min_revision = std::to_string(revision)});
}

std::uint64_t number_in(const http::ClientResponse& answer, std::string_view header) {
  return parse_uint(answer.header(header), header).value_or(0);
}

client::KnownContent known_content(const Configs& known, const std::string& key) {
  const auto at = known.by_key.find(key);
  if (at == known.by_key.end() || at->second.secret) return {};
  return {.version = at->second.version, .content = at->second.content};
}

// Reads a config at `revision` or later.
Result<Config> read_config(ServerPool& servers, const std::string& key, Revision revision, const Configs& known) {
  const auto send = [&](http::ClientRequest request) { return servers.ask(std::move(request)); };
  const auto read = from_revision(client::request_of(contract::kReadConfig, {ConfigKey::of(parts_of(key))}), revision);
  TRY(http::ClientResponse answer, client::read_with_difference(send, read, known_content(known, key)));
  if (!answer.header("X-Config-Masked").empty()) {
    return fail(errors::AgentSecretDenied{.key = key});
  }
  return Config{.key = key,
                .format = parse_format(answer.header("X-Config-Format")).value_or(Format::text),
                .revision = number_in(answer, "X-Config-Revision"),
                .version = number_in(answer, "X-Config-Version"),
                .secret = answer.header("X-Config-Secret") == "true",
                .content = std::move(answer.body)};
}

Result<contract::Changes> watch_configs(ServerPool& servers, std::span<const std::string> names, Revision after,
                                        milliseconds wait, Revision at_least = 0) {
  contract::WatchRequest wanted{.wait = format_duration(wait)};
  for (const std::string& name : names) {
    contract::WatchItem& item = wanted.items.emplace_back(contract::WatchItem{.revision = after});
    (is_prefix(name) ? item.prefix : item.key) = name;
  }
  http::ClientRequest request = from_revision(client::request_of(contract::kWatch, wanted), at_least);
  request.wait = wait + (at_least == 0 ? milliseconds(0) : kCatchUp);
  TRY(const http::ClientResponse answer, servers.ask(std::move(request)));
  const auto changes = client::response_of(contract::kWatch, answer);
  // Any other JSON object would be read as "there are no configs".
  if (!changes || !changes->json.is_object() || !changes->json.get_object().contains("changes"))
    return fail(errors::AgentUnexpectedResponse{.cause = printable(answer.body, kShownOfResponse)});
  return contract::Changes(*changes);
}

// Reads the changed configs, and those that are published meanwhile. So configs that were published together are
// updated together. The server sends differences from `known`, where it can.
Result<bool> take_changes(ServerPool& servers, std::span<const std::string> names, contract::Changes changes,
                          const Configs& known, Configs& configs) {
  const bool any = !changes.changes.empty();
  for (int round = 0;; ++round) {
    for (const contract::Change& change : changes.changes) {
      auto config = change.deleted ? Result<Config>(fail(Code::not_found, ""))
                                   : read_config(servers, change.key, change.revision, known);
      if (config) {
        configs.by_key.insert_or_assign(change.key, *std::move(config));
      } else if (config.error().code == Code::not_found) {
        configs.by_key.erase(change.key);
      } else {
        return fail(std::move(config).error());
      }
    }
    configs.revision = std::max(configs.revision, changes.revision);
    if (changes.changes.empty() || round == kMaxRounds) return any;
    TRY(changes, watch_configs(servers, names, configs.revision, milliseconds(0)));
  }
}

}  // namespace

bool is_prefix(std::string_view name) {
  return name.ends_with('/');
}

Result<> check_name_of_configs(std::string_view name) {
  if (!is_prefix(name)) {
    if (auto key = ConfigKey::parse(name); !key) return fail(std::move(key).error());
    return {};
  }
  for (const std::string_view part : split(name.substr(0, name.size() - 1), '/'))
    TRYV(check_name(part, "a prefix of config addresses"));
  return {};
}

std::vector<const Config*> select(const Configs& configs, std::span<const std::string> names) {
  std::vector<const Config*> found;
  for (const std::string& name : names) {
    for (auto at = configs.by_key.lower_bound(name); at != configs.by_key.end(); ++at) {
      if (is_prefix(name) ? !at->first.starts_with(name) : at->first != name) break;
      std::erase(found, &at->second);
      found.push_back(&at->second);
    }
  }
  return found;
}

Result<Configs> read_configs(ServerPool& servers, std::span<const std::string> names, const Configs& known,
                             Revision at_least) {
  Configs configs;
  TRY(contract::Changes all, watch_configs(servers, names, 0, milliseconds(0), at_least));
  TRYV(take_changes(servers, names, std::move(all), known, configs));
  return configs;
}

Result<bool> await_change(ServerPool& servers, std::span<const std::string> names, Configs& configs) {
  TRY(contract::Changes changes, watch_configs(servers, names, configs.revision, kLongPoll));
  // A copy, so that a lost connection does not leave a partial update.
  Configs next = configs;
  TRY(const bool any, take_changes(servers, names, std::move(changes), configs, next));
  configs = std::move(next);
  return any;
}

LastCopy::LastCopy(const Path& folder, std::span<const std::string> servers, std::span<const std::string> names) {
  const std::set<std::string> sorted(servers.begin(), servers.end());
  const std::set<std::string> wanted(names.begin(), names.end());
  std::string identity = fmt::format("{}\n\n{}", fmt::join(sorted, "\n"), fmt::join(wanted, "\n"));
  for (const auto& [header, value] : http::instance_headers())
    identity += fmt::format("\n\n{}: {}", header, value);
  file_ = folder / fmt::format("{}.json", sha256_hex(identity).substr(0, 32));
}

Result<> LastCopy::save(const Configs& configs) const {
  if (file_.empty()) return {};
  json::array items;
  for (const auto& [key, config] : configs.by_key) {
    items.push_back({{"key", key},
                     {"format", to_string(config.format)},
                     {"revision", config.revision},
                     {"version", config.version},
                     {"secret", config.secret},
                     {"content", config.content}});
  }
  TRYV(make_directories(file_.parent_path(), 0700));
  return write_file(file_, json::serialize(json::value{{"revision", configs.revision}, {"configs", std::move(items)}}),
                    0600);
}

Result<Configs> LastCopy::load() const {
  if (file_.empty()) return fail(errors::AgentCopyDisabled{});
  if (!std::filesystem::exists(file_)) return fail(errors::AgentCopyNotFound{.file = file_.string()});
  TRY(const std::string text, read_file(file_));
  try {
    const json::value root = json::parse(text);
    Configs configs{.revision = root.at("revision").to_number<Revision>()};
    for (const json::value& each : root.at("configs").as_array()) {
      Config config{.key = std::string(each.at("key").as_string()),
                    .format = parse_format(std::string_view(each.at("format").as_string())).value_or(Format::text),
                    .revision = each.at("revision").to_number<Revision>(),
                    .version = each.at("version").to_number<Version>(),
                    .secret = each.at("secret").as_bool(),
                    .content = std::string(each.at("content").as_string())};
      configs.by_key.emplace(config.key, std::move(config));
    }
    return configs;
  } catch (const std::exception& e) {
    return fail(errors::AgentCopyDamaged{.file = file_.string(), .cause = e.what()});
  }
}

}  // namespace cc::agent
