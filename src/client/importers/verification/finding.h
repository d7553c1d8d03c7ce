// The results of a verification. None contains a value of a config, because any value may be a secret.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace cc::verification {

// What a question adds to the plain read of a config.
enum class Variant : std::uint8_t { plain, data_center, capitals, file, gray };

// Each one makes the verification fail.
struct Finding {
  // A kind that can cause others comes before them.
  enum class Kind : std::uint8_t {
    namespace_not_mapped,
    shared_environment,  // clients of another namespace read the same environment
    namespace_not_moved,
    open,  // only the old server refuses the request
    anonymous_refused,
    credential_refused,
    missing,  // only the old server has it
    extra,    // only we have it
    data_key,
    value,
    text,
    type,
    order,
    // The following ones mean that it could not be compared.
    old_server_failed,
    new_server_failed,
    old_gray_release,
    new_gray_release,
    encrypted_in_export,
    incomplete_list,
  };
  std::string request;  // Question::name, the key of a config, or a namespace
  Kind kind = Kind::value;
  std::string key{};     // inside the config; empty: the whole config
  std::string detail{};  // type: "boolean -> string"; text: the first line that differs; failed: the status
  std::string environment{}, application{};
  Variant variant = Variant::plain;  // another one only if the plain reads of the config are equal

  bool is_unchecked() const { return kind >= Kind::old_server_failed; }
  bool is_about_content() const { return kind >= Kind::missing && kind <= Kind::order; }
};

// What a verification cannot know, or was told to leave out. It is reported, and is no failure.
enum class Limit : std::uint8_t {
  excluded,
  made_here,  // applications that the source never had
  other_namespaces,
  credentials,
  clients_unknown,
  export_only,
  apollo_from_releases,
  apollo_old_clients,
  nacos_unlisted,
  consul_names,
  spring_requests,
  spring_without_repository,
  only_reads,
};
using Limits = std::map<Limit, std::set<std::string>>;  // with the names that each is about, if it has any

}  // namespace cc::verification
