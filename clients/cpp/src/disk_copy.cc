#include "disk_copy.h"

#include <system_error>

#include <optional>
#include <string>

#include "config_center/detail/watcher.h"
#include "config_center/options.h"
#include "encryption.h"
#include "files.h"
#include "settings.h"
#include "snapshot.h"

namespace config_center::detail {
namespace {

// Returns "" if there is none. A token other than an access key changes too often to be one.
std::string read_copy_key(const Settings& settings) {
  if (!settings.copy_key.empty()) return settings.copy_key;
  const std::string token = read_token(settings);
  return token.substr(0, 3) == "ck_" ? token : "";
}

}  // namespace

LoadedCopy load_copy(const std::string& path, const Settings& settings) {
  const std::string content = read_private_file(path).value_or("");
  const std::string key = read_copy_key(settings);
  if (is_encrypted(content)) {
    if (const auto body = key.empty() ? std::nullopt : decrypt(content, key)) return {parse_snapshot(*body), ""};
    return {std::nullopt,
            "The copy on disk cannot be decrypted: it is damaged, or was saved with another access key or "
            "CONFIG_CENTER_COPY_KEY."};
  }
  if (const auto plain = parse_snapshot(content)) {
    if (!key.empty() || plain->secret) write_copy(path, settings, *plain);
    return {plain, ""};
  }
  const auto partial = parse_copy_without_secrets(content);
  if (!partial) return {};
  // With a key, the start saves a complete copy at once.
  return {key.empty() ? partial : std::nullopt,
          "The copy on disk was saved without its secrets, which could not be encrypted. Set CONFIG_CENTER_COPY_KEY, "
          "and start once while a server responds."};
}

void write_copy(const std::string& path, const Settings& settings, const RawSnapshot& snapshot) {
  const auto warn = [&](const std::string& message) { log(settings.logger, Level::warning, message); };
  try {
    if (const std::string key = read_copy_key(settings); key.empty()) {
      const auto partial = omit_secrets(snapshot);
      if (partial) {
        warn(
            "The copy on disk is saved without its secrets, so a start that needs them also needs a server. Set "
            "CONFIG_CENTER_COPY_KEY.");
      }
      write_private_file(path, partial.value_or(snapshot.body));
    } else if (const auto content = encrypt(snapshot.body, key)) {
      write_private_file(path, *content);
    } else {
      warn("Cannot encrypt the copy on disk. Check that OpenSSL provides HKDF and AES-256-GCM.");
    }
  } catch (const std::system_error& error) {
    warn(std::string("Cannot write the copy ") + error.what() + ". Set CONFIG_CENTER_COPIES to a writable directory.");
  } catch (const Error& error) {
    warn(std::string("Cannot encrypt the copy on disk. ") + error.what());
  }
}

}  // namespace config_center::detail
