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

#include "agent/copy_key.h"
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
  bool has_clear_text = false;  // True if release 2.0.0 has written it.
};

// Hashes the identity behind a credential. Returns "" if it cannot distinguish clusters, as with a login or anonymous
// access. A workload's token rotates, but its issuer and subject are stable.
std::string hash_identity(std::string_view credential) {
  if (is_access_key(credential)) return sha256_hex(credential);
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

// Without `keeps_secrets`, a config keeps at most its content with the markers of its encrypted values.
boost::json::object config_to_cache_json(const FetchedConfig& config, bool keeps_secrets) {
  boost::json::object item{{"key", config.address},
                           {"format", to_string(config.format)},
                           {"revision", config.revision},
                           {"version", config.release_number},
                           {"secret", config.is_secret}};
  if (!config.encrypted_content.empty() && (keeps_secrets || !config.is_secret))
    item["encrypted_content"] = config.encrypted_content;
  if (config.missing_secrets || (config.has_secrets() && !keeps_secrets)) return item;
  item["content"] = config.content;
  item["decrypted_values"] = boost::json::value_from(config.decrypted_values);
  return item;
}

// Throws if a member is missing or has the wrong type.
FetchedConfig config_from_cache_json(const boost::json::object& item) {
  FetchedConfig config{
      .address = std::string(item.at("key").as_string()),
      .format = parse_format(std::string_view(item.at("format").as_string())).value_or(ConfigFormat::text),
      .revision = item.at("revision").to_number<Revision>(),
      .release_number = item.at("version").to_number<ReleaseNumber>(),
      .is_secret = item.at("secret").as_bool(),
      .content = {}};
  if (const auto* marked = item.if_contains("encrypted_content")) config.encrypted_content = marked->as_string();
  if (const auto* values = item.if_contains("decrypted_values"))
    config.decrypted_values = boost::json::value_to<DecryptedValues>(*values);
  if (const auto* content = item.if_contains("content")) {
    config.content = content->as_string();
  } else {
    config.missing_secrets = MissingSecrets{errors::AgentCopyWithoutSecrets{.address = config.address}};
  }
  return config;
}

// The configs are in the member `encrypted`, or without secrets in `plain`. Release 2.0.0 had them at the top level.
Result<> write_cache_entry(const Path& file, const CacheEntry& entry, const std::optional<CopyKey>& key) {
  boost::json::array items;
  for (const auto& [address, config] : entry.configs.by_address)
    items.push_back(config_to_cache_json(config, key.has_value()));
  boost::json::object body{{"timeline", entry.configs.position.timeline},
                           {"revision", entry.configs.position.revision},
                           {"configs", std::move(items)}};
  if (!entry.configs.shared_application.empty()) body["shared_application"] = entry.configs.shared_application;
  boost::json::object root{{"servers", boost::json::value_from(entry.servers)}, {"reader_sha256", entry.identity_hash}};
  if (key) {
    root["encrypted"] = to_base64(key->encrypt(boost::json::serialize(body)));
  } else {
    root["plain"] = std::move(body);
  }
  return write_file(file, boost::json::serialize(root), 0600);
}

Result<CacheEntry> read_cache_entry(const Path& file, const std::optional<CopyKey>& key) {
  TRY(const std::string text, read_owned_file(file));
  try {
    const boost::json::object root = boost::json::parse(text).as_object();
    CacheEntry entry{.configs = {},
                     .servers = boost::json::value_to<std::vector<std::string>>(root.at("servers")),
                     .identity_hash = std::string(root.at("reader_sha256").as_string()),
                     .has_clear_text = root.contains("configs")};
    boost::json::value body;
    if (const auto* encrypted = root.if_contains("encrypted")) {
      const auto plaintext = key ? key->decrypt(from_base64(encrypted->as_string()).value_or("")) : std::nullopt;
      if (!plaintext) return fail(errors::AgentCopyOtherKey{.file = file.string()});
      body = boost::json::parse(*plaintext);
    } else {
      body = entry.has_clear_text ? root : root.at("plain").as_object();
    }
    entry.configs.position = {.timeline = std::string(body.at("timeline").as_string()),
                              .revision = body.at("revision").to_number<Revision>()};
    if (const auto* shared = body.as_object().if_contains("shared_application"))
      entry.configs.shared_application = shared->as_string();
    for (const boost::json::value& item : body.at("configs").as_array()) {
      FetchedConfig config = config_from_cache_json(item.as_object());
      entry.configs.by_address.emplace(config.address, std::move(config));
    }
    return entry;
  } catch (const std::exception& e) {
    return fail(errors::AgentCopyCorrupt{.file = file.string(), .cause = e.what()});
  }
}

bool has_common_server(const CacheEntry& entry, const std::vector<std::string>& servers) {
  return std::ranges::find_first_of(entry.servers, servers) != entry.servers.end();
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

DiskCache::DiskCache(Path directory, std::span<const std::string> servers, std::function<std::string()> credential,
                     std::span<const std::string> selectors)
    : directory_(std::move(directory)),
      server_urls_(servers.begin(), servers.end()),
      credential_(std::move(credential)) {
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

std::string DiskCache::identity_hash() const {
  return directory_.empty() ? "" : hash_identity(credential_());
}

// Covers each entry that load() could return, also those for an earlier list of servers.
void DiskCache::replace_clear_text_entries() const {
  const std::optional<CopyKey> key = CopyKey::derive(credential_());
  const std::string identity = identity_hash();
  for (const auto& [written_at, path] : list_cache_files(directory_, file_prefix_)) {
    const auto entry = read_cache_entry(path, std::nullopt);
    if (!entry || !entry->has_clear_text) continue;
    if (!has_common_server(*entry, server_urls_) && (identity.empty() || entry->identity_hash != identity)) continue;
    std::error_code ignored;
    if (write_cache_entry(path, *entry, key)) std::filesystem::last_write_time(path, written_at, ignored);
  }
}

Result<> DiskCache::save(const ConfigSet& configs) const {
  if (directory_.empty()) return {};
  TRYV(make_directories(directory_, 0700));
  const std::string credential = credential_();
  TRYV(write_cache_entry(file_path(),
                         {.configs = configs, .servers = server_urls_, .identity_hash = hash_identity(credential)},
                         CopyKey::derive(credential)));
  replace_clear_text_entries();
  return {};
}

Result<ConfigSet> DiskCache::load() const {
  if (directory_.empty()) return fail(errors::AgentCopyDisabled{});
  const std::optional<CopyKey> key = CopyKey::derive(credential_());
  // Without a key they would lose their secrets, which is right only once a server has responded.
  if (key) replace_clear_text_entries();
  const std::string identity = identity_hash();
  std::optional<ConfigSet> fallback;
  std::set<std::string> timelines;
  for (const auto& [written_at, path] : list_cache_files(directory_, file_prefix_)) {
    auto entry = read_cache_entry(path, key);
    if (!entry && path == file_path()) return fail(std::move(entry).error());
    if (!entry) continue;
    if (has_common_server(*entry, server_urls_)) return std::move(entry->configs);
    if (identity.empty() || entry->identity_hash != identity) continue;
    timelines.insert(entry->configs.position.timeline);
    if (!fallback) fallback = std::move(entry->configs);
  }
  if (!fallback || timelines.size() > 1) return fail(errors::AgentCopyNotFound{.file = file_path().string()});
  return *std::move(fallback);
}

}  // namespace cc::agent
