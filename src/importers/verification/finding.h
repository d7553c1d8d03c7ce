// The results of a verification. None contains a value of a config, because any value may be a secret.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace cc::verification {

// What a question adds to the plain read of a config.
enum class ProbeVariant : std::uint8_t { plain, data_center, letter_case, file, gray };

// Each one makes the verification fail.
struct Finding {
  // A kind that can cause others comes before them.
  enum class Kind : std::uint8_t {
    namespace_not_mapped,
    shared_environment,  // clients of another namespace read the same environment
    namespace_not_migrated,
    access_widened,  // only the old server refuses the request
    anonymous_denied,
    credential_denied,
    missing,  // only the old server has it
    extra,    // only we have it
    data_key_mismatch,
    value_mismatch,
    text_mismatch,
    type_mismatch,
    order_mismatch,
    // The following ones mean that it could not be compared.
    source_failed,
    target_failed,
    source_gray_release,
    target_gray_release,
    encrypted_in_export,
    incomplete_list,
  };
  std::string subject;  // Question::name, the key of a config, or a namespace
  Kind kind = Kind::value_mismatch;
  std::string key{};     // inside the config; empty: the whole config
  std::string detail{};  // type: "boolean -> string"; text: the first line that differs; failed: the status
  std::string environment{}, application{};
  ProbeVariant variant = ProbeVariant::plain;  // another one only if the plain reads of the config are equal

  bool is_inconclusive() const { return kind >= Kind::source_failed; }
  bool is_content_mismatch() const { return kind >= Kind::missing && kind <= Kind::order_mismatch; }
};

// What a verification cannot know, or was told to leave out. It is reported, and is no failure.
enum class Limitation : std::uint8_t {
  excluded,
  target_only,  // applications that the source never had
  other_namespaces,
  credentials_untested,
  clients_unknown,
  export_only,
  apollo_responses_derived,
  apollo_old_clients,
  nacos_unlisted,
  consul_keys_renamed,
  spring_requests_inferred,
  spring_without_repository,
  reads_only,
};
using Limitations = std::map<Limitation, std::set<std::string>>;  // with the names that each is about, if it has any

}  // namespace cc::verification
