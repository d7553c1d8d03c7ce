// The core value types: config addresses, formats, releases, environments and applications. The parse and validate
// functions fail with invalid_argument.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/changes/steps.h"
#include "model/content.h"
#include "model/freeze.h"

namespace cc {

using Revision = std::uint64_t;       // The cluster-wide sequence number of a commit. 0 precedes the first.
using ReleaseNumber = std::uint64_t;  // The sequence number of a release within its config, starting at 1.
using ChangeNumber = std::uint64_t;   // The cluster-wide sequence number of a change, starting at 1.

enum class ConfigFormat { properties, yaml, json, toml, xml, text, env };

std::string_view to_string(ConfigFormat format) noexcept;
Result<ConfigFormat> parse_format(std::string_view text);
// Recognizes .properties, .yaml, .yml, .json, .toml, .xml and .env, ignoring case. Anything else is ConfigFormat::text.
ConfigFormat format_from_extension(std::string_view config_name) noexcept;
// Returns the Content-Type for a format, such as "application/yaml" or "text/plain; charset=utf-8".
std::string_view media_type(ConfigFormat format) noexcept;

// Unvalidated views into a config address, or into a prefix of one. Each of the first three is set only if a '/'
// follows it, and `name` holds the remainder.
struct ConfigAddressParts {
  std::string_view environment, application, cluster, name;
};
ConfigAddressParts split_config_address(std::string_view address) noexcept;

// The address of a config: environment / application / cluster / name. A name may contain '/'.
struct ConfigAddress {
  std::string environment;
  std::string application;
  std::string cluster;
  std::string name;

  // Parses and validates an address such as "prod/order-service/default/application.yaml".
  static Result<ConfigAddress> parse(std::string_view text);
  static ConfigAddress from_parts(const ConfigAddressParts& parts);  // Does not validate.
  std::string to_string() const;
  auto operator<=>(const ConfigAddress&) const = default;
};

struct SizeLimits {
  std::uint64_t max_content_bytes = 1u << 20;    // Limits one config.
  std::uint64_t max_transfer_bytes = 64u << 20;  // Limits the total of one import or export.
  std::size_t max_name_bytes = 128;              // Limits environment, application, cluster and user names.
  std::size_t max_config_name_bytes = 512;
  std::size_t max_comment_bytes = 4096;  // Limits comments and descriptions.

  constexpr std::size_t max_address_bytes() const { return 3 * (max_name_bytes + 1) + max_config_name_bytes; }
};

// Validates the name of an environment, application, cluster, user or team. It must be printable UTF-8 without '/' or
// surrounding whitespace, and must not be empty, "." or "..". The error mentions `field_name`.
Result<> validate_name(std::string_view name, std::string_view field_name,
                       std::size_t max_bytes = SizeLimits{}.max_name_bytes);
// Checks the total length, and applies validate_name() to each '/'-separated segment.
Result<> validate_config_name(std::string_view name);
Result<> validate(const ConfigAddress& address);
// Validates one line of text, such as a display name. It may be empty, but must be UTF-8 without control or invisible
// characters.
Result<> validate_display_text(std::string_view text, std::string_view field_name);

class Overlay;  // model/changes/overlay.h

// The ReleaseInfo::declared_type of a config migrated from an Apollo namespace. Such a config is served only for that
// namespace.
inline constexpr std::string_view kApolloNamespaceConfigType = "apollo";
bool is_nacos_config_type(std::string_view type) noexcept;
// Checks that these two ReleaseInfo fields are safe to send in HTTP headers. Either may be empty.
Result<> validate_nacos_metadata(std::string_view declared_type, std::string_view encrypted_data_key);

// A release's metadata without its content, as listed in a config's history.
struct ReleaseInfo {
  std::string address_text;  // The result of ConfigAddress::to_string().
  ReleaseNumber number = 0;  // A tombstone keeps the number of the last published release.
  Revision revision = 0;     // The commit that published or deleted it.
  bool deleted = false;      // True for a tombstone, whose content and checksums are empty.
  ConfigFormat format = ConfigFormat::text;
  bool is_secret = false;        // Secret content must not be copied in plaintext. The next release inherits the flag.
  std::uint64_t size_bytes = 0;  // The size of the content.
  std::string md5, sha256;       // Checksums of the content, in lowercase hex.
  std::string author, comment;
  Timestamp published_at{};
  std::optional<ReleaseNumber> rolled_back_from;
  std::string draft_author{};      // Set only if `author` published another user's draft.
  std::string warnings_json{};     // Warnings accepted on publish: a JSON array of {"code","line","column"}, or empty.
  ChangeNumber change_number = 0;  // The change that it belongs to. 0 for imported history.
  std::string emergency_reason{};  // Why approvals and freezes were bypassed. Empty unless they were.
  std::string provenance_json{};   // The pipeline that published it (model/release_provenance.h), or empty.
  // The type reported to Nacos clients if it differs from `format`, or kApolloNamespaceConfigType, or empty. Later
  // releases inherit it.
  std::string declared_type{};
  std::string encrypted_data_key{};  // Set only if a Nacos client encrypted the content itself.
  bool operator==(const ReleaseInfo&) const = default;
};

// The immutable published content of one config, or the tombstone of a deleted one. The I/O threads share it by
// reference count.
struct Release : ReleaseInfo {
  ConfigAddress address;
  ConfigContent content;
  std::string etag;  // The revision in double quotes. Variants of a release, such as `revealed_copy`, add a suffix.
  // The next two fields are set only in a config's current release. They are 0 in releases read from the history.
  Revision create_revision = 0;    // The revision of the first release since the config was last deleted.
  std::uint64_t consul_flags = 0;  // An opaque number that Consul clients store with the config (Flags).
  // A copy with the inline encrypted values decrypted, for callers who may see them. Null if there are no such values.
  std::shared_ptr<const Release> revealed_copy = nullptr;
  bool is_revealed = false;  // True if this is another release's `revealed_copy`.
  // True if a value is still "SEALED(…)" after decryption, for example because it was encrypted twice.
  bool has_undecryptable_values = false;
  // The changes in progress, whose edits some instances get instead. A tombstone can have them too, and has revision 0
  // if the config has never existed. Null if all instances get this release at its own revision.
  std::shared_ptr<const Overlay> overlay = nullptr;
  // True if this is the edit of a change in progress. Its number is then that of the release that it is based on.
  bool is_candidate = false;
  std::string change_name{};  // Change::name of a candidate.
  // Set if the node could not load the config. It then has no content and no overlay, and reading it fails with this
  // error until a new release repairs it.
  std::shared_ptr<const Error> load_error = nullptr;
  // Returns true if reading `content` requires Permission::reveal.
  bool requires_reveal_permission() const { return (is_secret || is_revealed) && !deleted; }
  bool operator==(const Release&) const = delete;  // The inherited operator would ignore the content.
};
using ReleasePtr = std::shared_ptr<const Release>;

// Sets Release::load_error, and drops all contents. `cause` is shown to everyone who may read the config.
void mark_unloadable(Release& release, std::string_view cause);

// Unpublished content of a config, which applications do not see.
struct Draft {
  std::string address;
  ConfigFormat format = ConfigFormat::text;
  std::string content;
  std::uint64_t size_bytes = 0;    // The size of the content. Also set in listings, which omit `content`.
  ReleaseNumber base_release = 0;  // The release that the draft is based on, or 0.
  Revision revision = 0;           // The commit that saved it.
  std::string md5, author;
  Timestamp saved_at{};
  bool secret = false;  // If true, publishing the draft makes the config secret.
};

struct Environment {
  std::string name, description;
  Revision revision = 0;
  Timestamp created_at{};
  std::uint32_t sort_order = 0;  // The 1-based position in lists. Environments with 0 come last.
  std::string color;             // One of kEnvironmentColors, or empty.
  bool production = false;       // Changes here affect real users, so user interfaces highlight it.
  // The codes of the warnings that block publishing (documents/lint/check.h), or "all".
  std::vector<std::string> refuse_warnings{};
  std::uint32_t approvals = 0;  // The number of approvals required to change a published config.
  std::vector<FreezeWindow> freezes{};
  std::optional<Steps> steps{};  // If set, changes to published configs roll out in these steps.
  // Applications whose writes through other products' protocols skip `steps` and take effect immediately.
  std::vector<std::string> exempt_applications{};
  bool anonymous_read = false;              // Every application, also a future one, can be read without a credential.
  bool declared_applications_only = false;  // Refuses configs of an application that is missing or `undeclared`.
  bool allow_quick_rollback = false;        // TeamRules::quick_rollback takes effect here.
  bool operator==(const Environment&) const = default;
};
struct StepsUpdate {
  std::optional<Steps> value{};  // nullopt removes the rule
};
// A partial update of an Environment. Fields that are nullopt are left unchanged.
struct EnvironmentUpdate {
  std::string name;
  std::optional<std::string> description{};
  std::optional<std::uint64_t> sort_order{};  // 0 clears the position.
  std::optional<std::string> color{};         // An empty string clears the color.
  std::optional<bool> production{};
  std::optional<std::vector<std::string>> refuse_warnings{};
  std::optional<std::uint64_t> approvals{};
  std::optional<std::vector<FreezeWindow>> freezes{};  // Replaces the whole list. UTC offsets are not set yet.
  std::vector<FreezeWindow> added_freezes{};
  std::optional<StepsUpdate> steps{};
  std::optional<std::vector<std::string>> exempt_applications{};  // Replaces the whole list.
  std::optional<bool> anonymous_read{};
  std::optional<bool> declared_applications_only{};
  std::optional<bool> allow_quick_rollback{};
};
// Maps a config name, in any cluster, to the team that owns the config.
using TeamByConfigName = std::map<std::string, std::string>;
struct Application {
  std::string name;
  std::string team;  // The owning team, or empty.
  std::string description;
  Revision revision = 0;
  Timestamp created_at{};
  std::vector<std::string> parsers{};  // The libraries that parse its configs, such as "spring-boot@3.5", if known.
  TeamByConfigName config_teams{};     // Empty except in the shared application.
  // The sorted environments in which its configs can be read without a credential.
  std::vector<std::string> anonymous_read_environments{};
  // The sorted environments in which its access keys reveal the shared application's secrets, whoever created them.
  std::vector<std::string> shared_secret_environments{};
  bool undeclared = false;  // It exists only because something named it, such as a config. Nobody has added or set it.
  // When a config that the caller may read last changed. Computed for listings, and not stored.
  std::optional<Timestamp> last_changed_at{};
  bool operator==(const Application&) const = default;
};
// Patterns for environment-specific keys (documents/keys/key_patterns.h), for one application or for all.
struct EnvironmentSpecificKeyPatterns {
  std::string application;  // Empty means all applications.
  std::vector<std::string> patterns;
  Revision revision = 0;
};
// A variant of an application's configs within an environment, typically for one site. Unrelated to the Raft cluster.
struct ConfigCluster {
  std::string environment, application, name, description;
  Revision revision = 0;
  Timestamp created_at{};
  bool operator==(const ConfigCluster&) const = default;
};

// An entry in the audit log. `before_json` and `after_json` are serialized JSON objects. They never contain secrets or
// config contents, only checksums and release numbers.
struct AuditRecord {
  std::uint64_t id = 0;
  Timestamp time{};
  std::string actor, client_ip, request_id;
  std::string action;   // The name of an AuditAction, such as "config.publish".
  std::string target;   // The object acted on, such as a config address or a user name.
  std::string outcome;  // "done", or the name of the error code.
  std::string message;  // The error message if the request was rejected. See format_audit_message().
  std::string before_json, after_json;
  Revision revision = 0;            // 0 if the action changed nothing.
  std::uint64_t attempt_count = 1;  // The number of identical attempts merged into this record.
  std::string node{};               // The node that created the record.
  std::string comment{};  // A config change's comment. Not stored here, but looked up while the history has it.
};

}  // namespace cc
