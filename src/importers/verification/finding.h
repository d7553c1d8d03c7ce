// The results of a verification. None contains a value of a config, because any value may be a secret.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace cc::verification {

// How a probe differs from the plain read of a config.
enum class ProbeVariant : std::uint8_t { plain, data_center, letter_case, file, gray };

// A problem that fails the verification.
struct Finding {
  // A kind that can cause others comes before them.
  enum class Kind : std::uint8_t {
    namespace_not_mapped,
    shared_environment,  // clients of another namespace read the same environment
    namespace_not_migrated,
    access_widened,  // only the source denies the request
    anonymous_denied,
    credential_denied,
    missing,  // only the source has it
    extra,    // only the target has it
    data_key_mismatch,
    value_mismatch,
    text_mismatch,
    type_mismatch,
    order_mismatch,
    // The remaining kinds mean that no comparison was possible.
    source_failed,
    target_failed,
    source_gray_release,
    target_gray_release,
    encrypted_in_export,
    incomplete_list,
  };
  std::string subject;  // Probe::name, a config address, or a namespace.
  Kind kind = Kind::value_mismatch;
  std::string key{};     // A key in the config, or empty for the whole config.
  std::string detail{};  // The types ("boolean -> string"), the first differing line number, or the HTTP status.
  std::string environment{}, application{};
  ProbeVariant variant = ProbeVariant::plain;  // Other variants are reported only if the plain reads match.

  bool is_inconclusive() const { return kind >= Kind::source_failed; }
  bool is_content_mismatch() const { return kind >= Kind::missing && kind <= Kind::order_mismatch; }
};

// Something that a verification could not check or was configured to skip. It is reported, but is not a failure.
enum class CoverageGap : std::uint8_t {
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
using CoverageGaps = std::map<CoverageGap, std::set<std::string>>;  // The values are the affected names, if any.

}  // namespace cc::verification
