#include "client/agent/last_copy.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/system/descriptor.h"
#include "client/agent/errors.h"
#include "client/agent/logger.h"

namespace cc::agent {
namespace {

struct StoredCopy {
  Configs configs;
  std::vector<std::string> servers{};
  std::string reader{};
};

// Who reads with this credential; empty if that does not tell clusters apart, as for a login or without one. The token
// of a workload is replaced all the time, but its issuer and subject stay.
std::string reader_with(std::string_view credential) {
  if (credential.starts_with("ck_")) return sha256_hex(credential);
  const std::size_t first = credential.find('.'), last = credential.rfind('.');
  if (first == last) return "";
  boost::system::error_code broken;
  const boost::json::value body =
      boost::json::parse(from_base64url(credential.substr(first + 1, last - first - 1)).value_or(""), broken);
  const boost::json::object* const claims = body.if_object();
  if (claims == nullptr || !claims->contains("iss") || !claims->contains("sub")) return "";
  return sha256_hex(boost::json::serialize(claims->at("iss")) + boost::json::serialize(claims->at("sub")));
}

// Another user who can write to the folder must not choose the configs of this one.
Result<std::string> read_own_file(const Path& file) {
  const Descriptor opened(::open(file.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat status{};
  if (::fstat(opened.get(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_uid != ::geteuid())
    return fail(errors::AgentCopyNotOwn{.file = file.string()});
  std::string text;
  std::array<char, 65536> piece{};
  for (ssize_t got = 0; (got = ::read(opened.get(), piece.data(), piece.size())) > 0;)
    text.append(piece.data(), static_cast<std::size_t>(got));
  return text;  // after an error, it is no valid JSON
}

Result<StoredCopy> read_copy(const Path& file) {
  TRY(const std::string text, read_own_file(file));
  try {
    const boost::json::value root = boost::json::parse(text);
    StoredCopy copy;
    copy.reader = std::string(root.at("reader_sha256").as_string());
    for (const boost::json::value& each : root.at("servers").as_array())
      copy.servers.emplace_back(each.as_string());
    copy.configs.position = {.timeline = std::string(root.at("timeline").as_string()),
                             .revision = root.at("revision").to_number<Revision>()};
    for (const boost::json::value& each : root.at("configs").as_array()) {
      Config config{.key = std::string(each.at("key").as_string()),
                    .format = parse_format(std::string_view(each.at("format").as_string())).value_or(Format::text),
                    .revision = each.at("revision").to_number<Revision>(),
                    .version = each.at("version").to_number<Version>(),
                    .secret = each.at("secret").as_bool(),
                    .content = std::string(each.at("content").as_string())};
      copy.configs.by_key.emplace(config.key, std::move(config));
    }
    return copy;
  } catch (const std::exception& e) {
    return fail(errors::AgentCopyDamaged{.file = file.string(), .cause = e.what()});
  }
}

std::vector<Path> copies_newest_first(const Path& folder, std::string_view prefix) {
  std::vector<std::pair<std::filesystem::file_time_type, Path>> found;
  std::error_code error, gone;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    if (name.starts_with(prefix) && name.ends_with(".json")) found.emplace_back(at->last_write_time(gone), at->path());
  }
  std::ranges::sort(found, std::greater{});
  std::vector<Path> files;
  files.reserve(found.size());
  for (auto& [time, file] : found)
    files.push_back(std::move(file));
  return files;
}

}  // namespace

LastCopy::LastCopy(Path folder, std::span<const std::string> servers, std::string_view credential,
                   std::span<const std::string> names)
    : folder_(std::move(folder)), servers_(servers.begin(), servers.end()), reader_(reader_with(credential)) {
  std::ranges::sort(servers_);
  const std::set<std::string> wanted(names.begin(), names.end());
  std::string identity = fmt::format("{}", fmt::join(wanted, "\n"));
  for (const auto& [header, value] : http::instance_headers())
    identity += fmt::format("\n\n{}: {}", header, value);
  prefix_ = sha256_hex(identity).substr(0, 32);
}

LastCopy LastCopy::of_good_configs() const {
  LastCopy other = *this;
  other.prefix_ = "good-" + prefix_;
  return other;
}

// Each list of servers has its own file, so that the programs of two clusters do not overwrite each other's copy.
Path LastCopy::file() const {
  const std::string servers = sha256_hex(fmt::format("{}", fmt::join(servers_, "\n")));
  return folder_ / fmt::format("{}-{}.json", prefix_, servers.substr(0, 16));
}

Result<> LastCopy::save(const Configs& configs) const {
  if (folder_.empty()) return {};
  boost::json::array items;
  for (const auto& [key, config] : configs.by_key) {
    items.push_back({{"key", key},
                     {"format", to_string(config.format)},
                     {"revision", config.revision},
                     {"version", config.version},
                     {"secret", config.secret},
                     {"content", config.content}});
  }
  const boost::json::object copy{{"servers", boost::json::array(servers_.begin(), servers_.end())},
                                 {"reader_sha256", reader_},
                                 {"timeline", configs.position.timeline},
                                 {"revision", configs.position.revision},
                                 {"configs", std::move(items)}};
  TRYV(make_directories(folder_, 0700));
  return write_file(file(), boost::json::serialize(copy), 0600);
}

Result<Configs> LastCopy::load() const {
  if (folder_.empty()) return fail(errors::AgentCopyDisabled{});
  std::optional<Configs> of_other_servers;
  std::set<std::string> timelines;
  for (const Path& each : copies_newest_first(folder_, prefix_)) {
    auto copy = read_copy(each);
    if (!copy && each == file()) return fail(std::move(copy).error());
    if (!copy) continue;
    if (std::ranges::find_first_of(copy->servers, servers_) != copy->servers.end()) return std::move(copy->configs);
    if (reader_.empty() || copy->reader != reader_) continue;
    timelines.insert(copy->configs.position.timeline);
    if (!of_other_servers) of_other_servers = std::move(copy->configs);
  }
  if (!of_other_servers || timelines.size() > 1) return fail(errors::AgentCopyNotFound{.file = file().string()});
  return *std::move(of_other_servers);
}

void save_or_warn(const LastCopy& copy, const Configs& configs) {
  if (const auto saved = copy.save(configs); !saved) {
    log.warn("cannot save a copy of the configs; a start without a server will fail", {{"reason", saved.error()}});
  }
}

}  // namespace cc::agent
