// The basic types: config keys, formats, releases, and the rules for names.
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
#include "model/content.h"
#include "model/freeze.h"
#include "model/rollout.h"

namespace cc {

using Revision = std::uint64_t;       // the cluster-wide number of a commit; 0 is before the first
using ReleaseNumber = std::uint64_t;  // number of a release within its config: 1, 2, 3 …

enum class Format { properties, yaml, json, toml, xml, text, env };

std::string_view to_string(Format format) noexcept;
Result<Format> parse_format(std::string_view text);
// The format for the file extension (.properties .yaml .yml .json .toml .xml .env); text for any other.
Format format_from_extension(std::string_view config_name) noexcept;
// "application/yaml", "application/json", "text/plain; charset=utf-8", ...
std::string_view media_type(Format format) noexcept;

// The parts of a config key or of a prefix of one, separated by slashes. Environment, application and cluster are only
// set if a '/' follows them; `name` is the rest. Nothing is validated; the parts are views into the text.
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

  // "prod/order-service/default/application.yaml". Returns the errors of validate().
  static Result<ConfigAddress> parse(std::string_view text);
  static ConfigAddress from_parts(const ConfigAddressParts& parts);  // does not validate
  std::string to_string() const;
  auto operator<=>(const ConfigAddress&) const = default;
};

struct SizeLimits {
  std::uint64_t max_content_bytes = 1u << 20;    // bytes of one config
  std::uint64_t max_transfer_bytes = 64u << 20;  // bytes of all configs of one import or export
  std::size_t max_name_bytes = 128;              // bytes of an environment, application, cluster, user name
  std::size_t max_config_name_bytes = 512;       // bytes of a config's name
  std::size_t max_comment_bytes = 4096;          // bytes of a comment or description

  constexpr std::size_t max_address_bytes() const {
    return 3 * (max_name_bytes + 1) + max_config_name_bytes;
  }  // bytes of a config key as text
};

// Environment, application, cluster, user, team names: printable UTF-8 without '/', control characters or
// leading/trailing blanks; not empty, not "." or "..". The error contains `field_name`.
Result<> validate_name(std::string_view name, std::string_view field_name,
                       std::size_t max_bytes = SizeLimits{}.max_name_bytes);
// Checks a config's name: the rules above apply to each segment between slashes.
Result<> validate_config_name(std::string_view name);
Result<> validate(const ConfigAddress& address);
// One line of readable text, such as a display name or an owner: without control characters and invisible characters;
// may be empty.
Result<> validate_display_text(std::string_view text, std::string_view field_name);

class GrayReleases;  // model/gray.h

// ReleaseInfo::declared_type of a config that was a namespace of Apollo. It answers for no other namespace.
inline constexpr std::string_view kApolloDeclaredType = "apollo";
bool is_nacos_config_type(std::string_view type) noexcept;
// Checks these members of a ReleaseInfo, which are sent in headers. Both may be empty.
Result<> validate_nacos_metadata(std::string_view declared_type, std::string_view encrypted_data_key);

// A release without its content: one entry of a history.
struct ReleaseInfo {
  std::string address_text;  // ConfigAddress::to_string()
  ReleaseNumber number = 0;  // for a tombstone: the last published version
  Revision revision = 0;     // revision of the commit that published (or deleted) it
  bool deleted = false;      // whether it is a tombstone, with empty content and checksums
  Format format = Format::text;
  bool secret = false;           // must not be copied in plain text; the next release of the config is secret, too
  std::uint64_t size_bytes = 0;  // of the content
  std::string md5, sha256;       // lower-case hex
  std::string author, comment;
  Timestamp published_at{};
  std::optional<ReleaseNumber> rolled_back_from;
  std::string draft_author{};   // the author of the draft, if `author` published another user's draft; else ""
  std::string warnings_json{};  // accepted at the publication: a JSON array of {"code","line","column"}; "" for none
  std::uint64_t change_request_id = 0;  // the change request that published it; 0 if there is none
  std::string emergency_reason{};  // the reason for bypassing approvals and freeze times; "" if it was not an emergency
  std::string source_json{};       // the pipeline that wrote it (model/release_source.h); "" if there is none
  // The type for clients of Nacos if it is not the format, or kApolloDeclaredType; else "". Later releases inherit it.
  std::string declared_type{};
  std::string encrypted_data_key{};  // of a content that a client of Nacos has encrypted; else ""
  bool operator==(const ReleaseInfo&) const = default;
};

// The immutable published content of one config, or the tombstone of a deleted one. The I/O threads share it by
// reference count.
struct Release : ReleaseInfo {
  ConfigAddress address;
  ConfigContent content;
  std::string etag;  // "\"<revision>\"", including the quotation marks; with a suffix for other forms of the release
  // Only set in the current release; 0 in releases that are read from the history.
  Revision create_revision = 0;    // revision of the first release since the last deletion of the config
  std::uint64_t consul_flags = 0;  // a number that clients store with the config (Consul's Flags)
  // The release with its encrypted values in plain text, for callers with the permission to see them. Null if no
  // value is encrypted.
  std::shared_ptr<const Release> revealed_copy = nullptr;
  bool is_revealed = false;  // whether it is such a copy
  // The gray releases of the config, which some instances get instead. Null if there are none.
  std::shared_ptr<const GrayReleases> gray_releases = nullptr;
  std::string gray_name{};  // name of the gray release with this content, or ""
  // Whether `content` requires the permission `reveal`.
  bool requires_reveal() const { return (secret || is_revealed) && !deleted; }
  bool operator==(const Release&) const = delete;  // that of ReleaseInfo ignores the content
};
using ReleasePtr = std::shared_ptr<const Release>;

struct Draft {
  std::string address;
  Format format = Format::text;
  std::string content;
  std::uint64_t size_bytes = 0;    // size of the content, also in lists without the content
  ReleaseNumber base_release = 0;  // the release on which the draft is based; 0 if there is none
  Revision revision = 0;           // revision of the commit that saved it
  std::string md5, author;
  Timestamp saved_at{};
  bool secret = false;  // publishing the draft makes the config secret
};

struct Environment {
  std::string name, description;
  Revision revision = 0;
  Timestamp created_at{};
  std::uint32_t sort_order = 0;  // position in lists, from 1; 0 for after all environments with a position
  std::string color;             // one of kEnvironmentColors, or ""
  bool production = false;       // changes affect users: user interfaces highlight the environment
  std::vector<std::string>
      refuse_warnings{};        // codes of warnings that block a publication (documents/lint/check.h), or "all"
  std::uint32_t approvals = 0;  // number of approvals that a change of its published configs requires; 0 for none
  std::vector<FreezeWindow> freezes{};
  std::optional<RequiredRolloutSteps> steps{};  // each change of a published config is rolled out in these steps
  std::vector<std::string>
      exempt_applications{};  // applications for which writes by other protocols go at once despite `steps`
  bool operator==(const Environment&) const = default;
};
struct RequiredStepsUpdate {
  std::optional<RequiredRolloutSteps> value{};  // nullopt removes the rule
};
// Absent members stay as they are.
struct EnvironmentUpdate {
  std::string name;
  std::optional<std::string> description{};
  std::optional<std::uint64_t> sort_order{};  // 0: none
  std::optional<std::string> color{};         // "": none
  std::optional<bool> production{};
  std::optional<std::vector<std::string>> refuse_warnings{};  // see Environment
  std::optional<std::uint64_t> approvals{};
  std::optional<std::vector<FreezeWindow>> freezes{};  // replaces all freeze times; without offsets of time zones
  std::vector<FreezeWindow> added_freezes{};
  std::optional<RequiredStepsUpdate> steps{};
  std::optional<std::vector<std::string>> exempt_applications{};  // replaces all
};
using TeamByConfigName =
    std::map<std::string, std::string>;  // the name of a config, in all clusters → the team that owns it
struct Application {
  std::string name;
  std::string team;  // empty: none
  std::string description;
  Revision revision = 0;
  Timestamp created_at{};
  std::vector<std::string> parsers{};  // the parsers that read its configs, such as "spring-boot@3.5"; empty if unknown
  TeamByConfigName config_teams{};     // only the shared application has any
  std::vector<std::string>
      anonymous_read_environments{};  // the environments in which it is read without a credential; sorted
  std::optional<Timestamp>
      last_changed_at{};  // not stored; in lists: the last change of a config that the caller may read
  bool operator==(const Application&) const = default;
};
// Patterns for environment-specific keys (documents/keys/key_patterns.h), for one application or for all.
struct EnvironmentKeyPatterns {
  std::string application;  // "" for all
  std::vector<std::string> patterns;
  Revision revision = 0;
};
struct Cluster {
  std::string environment, application, name, description;
  Revision revision = 0;
  Timestamp created_at{};
  bool operator==(const Cluster&) const = default;
};

// An entry of the audit log: user, action, target and client address. `before_json` and `after_json` are JSON objects
// as text. They contain no secrets and no contents of configs, only their checksums and versions.
struct AuditRecord {
  std::uint64_t id = 0;
  Timestamp time{};
  std::string actor, client_ip, request_id;
  std::string action;   // "config.publish", "user.create", "login", ...
  std::string target;   // config key, user name, ...
  std::string outcome;  // "done" or the error code
  std::string message;  // error message of a refusal
  std::string before_json, after_json;
  Revision revision = 0;            // 0 if nothing has changed
  std::uint64_t attempt_count = 1;  // number of identical attempts that are combined in this record
  std::string node{};               // the node that has made the record
  std::string comment{};            // not stored; that of the change of a config, while the history has it
};

}  // namespace cc
