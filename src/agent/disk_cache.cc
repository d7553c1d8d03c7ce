#include "agent/disk_cache.h"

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

#include "agent/errors.h"
#include "base/crypto/crypto.h"
#include "base/error_json.h"
#include "base/system/unique_fd.h"

namespace cc::agent {
namespace {

struct CacheEntry {
  ConfigSet configs;
  std::vector<std::string> servers{};
  std::string identity_hash{};
};

// Hashes the identity behind a credential. Returns "" if it cannot distinguish clusters, as with a login or anonymous
// access. A workload's token rotates, but its issuer and subject are stable.
std::string hash_identity(std::string_view credential) {
  if (credential.starts_with("ck_")) return sha256_hex(credential);
  const std::size_t first = credential.find('.'), last = credential.rfind('.');
  if (first == last) return "";
  const boost::json::object claims =
      parse_json_object_or_empty(from_base64url(credential.substr(first + 1, last - first - 1)).value_or(""));
  if (!claims.contains("iss") || !claims.contains("sub")) return "";
  return sha256_hex(boost::json::serialize(claims.at("iss")) + boost::json::serialize(claims.at("sub")));
}

// Checks ownership, so that another user with write access to the directory cannot inject configs.
Result<std::string> read_owned_file(const Path& file) {
  const UniqueFd fd(::open(file.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat status{};
  if (::fstat(fd.get(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_uid != ::geteuid())
    return fail(errors::AgentCopyNotOwn{.file = file.string()});
  std::string text;
  std::array<char, 65536> chunk{};
  for (ssize_t bytes_read = 0; (bytes_read = ::read(fd.get(), chunk.data(), chunk.size())) > 0;)
    text.append(chunk.data(), static_cast<std::size_t>(bytes_read));
  return text;  // A read error leaves truncated JSON, which fails to parse.
}

Result<CacheEntry> read_cache_entry(const Path& file) {
  TRY(const std::string text, read_owned_file(file));
  try {
    const boost::json::value root = boost::json::parse(text);
    CacheEntry entry;
    entry.identity_hash = std::string(root.at("reader_sha256").as_string());
    for (const boost::json::value& server : root.at("servers").as_array())
      entry.servers.emplace_back(server.as_string());
    entry.configs.position = {.timeline = std::string(root.at("timeline").as_string()),
                              .revision = root.at("revision").to_number<Revision>()};
    for (const boost::json::value& item : root.at("configs").as_array()) {
      FetchedConfig config{
          .address = std::string(item.at("key").as_string()),
          .format = parse_format(std::string_view(item.at("format").as_string())).value_or(ConfigFormat::text),
          .revision = item.at("revision").to_number<Revision>(),
          .release_number = item.at("version").to_number<ReleaseNumber>(),
          .is_secret = item.at("secret").as_bool(),
          .content = std::string(item.at("content").as_string())};
      entry.configs.by_address.emplace(config.address, std::move(config));
    }
    return entry;
  } catch (const std::exception& e) {
    return fail(errors::AgentCopyCorrupt{.file = file.string(), .cause = e.what()});
  }
}

using TimedFile = std::pair<std::filesystem::file_time_type, Path>;

// The latest comes first.
std::vector<TimedFile> list_cache_files(const Path& directory, std::string_view prefix) {
  std::vector<TimedFile> found;
  std::error_code error, ignored;
  for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename().string();
    if (name.starts_with(prefix) && name.ends_with(".json"))
      found.emplace_back(it->last_write_time(ignored), it->path());
  }
  std::ranges::sort(found, std::greater{});
  return found;
}

}  // namespace

DiskCache::DiskCache(Path directory, std::span<const std::string> servers, std::string_view credential,
                     std::span<const std::string> selectors)
    : directory_(std::move(directory)),
      server_urls_(servers.begin(), servers.end()),
      identity_hash_(hash_identity(credential)) {
  std::ranges::sort(server_urls_);
  const std::set<std::string> sorted_selectors(selectors.begin(), selectors.end());
  std::string identity = fmt::format("{}", fmt::join(sorted_selectors, "\n"));
  for (const auto& [header, value] : http::instance_headers_from_env())
    identity += fmt::format("\n\n{}: {}", header, value);
  file_prefix_ = sha256_hex(identity).substr(0, 32);
}

DiskCache DiskCache::for_restarts() const {
  DiskCache other = *this;
  other.file_prefix_ = "good-" + file_prefix_;
  return other;
}

// Each list of servers has its own file, so that the programs of two clusters do not overwrite each other's copy.
Path DiskCache::file_path() const {
  const std::string servers = sha256_hex(fmt::format("{}", fmt::join(server_urls_, "\n")));
  return directory_ / fmt::format("{}-{}.json", file_prefix_, servers.substr(0, 16));
}

Result<> DiskCache::save(const ConfigSet& configs) const {
  if (directory_.empty()) return {};
  boost::json::array items;
  for (const auto& [address, config] : configs.by_address) {
    items.push_back({{"key", address},
                     {"format", to_string(config.format)},
                     {"revision", config.revision},
                     {"version", config.release_number},
                     {"secret", config.is_secret},
                     {"content", config.content}});
  }
  const boost::json::object entry{{"servers", boost::json::array(server_urls_.begin(), server_urls_.end())},
                                  {"reader_sha256", identity_hash_},
                                  {"timeline", configs.position.timeline},
                                  {"revision", configs.position.revision},
                                  {"configs", std::move(items)}};
  TRYV(make_directories(directory_, 0700));
  return write_file(file_path(), boost::json::serialize(entry), 0600);
}

Result<ConfigSet> DiskCache::load() const {
  if (directory_.empty()) return fail(errors::AgentCopyDisabled{});
  std::optional<ConfigSet> fallback;
  std::set<std::string> timelines;
  for (const auto& [written_at, path] : list_cache_files(directory_, file_prefix_)) {
    auto entry = read_cache_entry(path);
    if (!entry && path == file_path()) return fail(std::move(entry).error());
    if (!entry) continue;
    if (std::ranges::find_first_of(entry->servers, server_urls_) != entry->servers.end())
      return std::move(entry->configs);
    if (identity_hash_.empty() || entry->identity_hash != identity_hash_) continue;
    timelines.insert(entry->configs.position.timeline);
    if (!fallback) fallback = std::move(entry->configs);
  }
  if (!fallback || timelines.size() > 1) return fail(errors::AgentCopyNotFound{.file = file_path().string()});
  return *std::move(fallback);
}

}  // namespace cc::agent
