// Verifies workload tokens, which are issued to Kubernetes service accounts and to GitHub Actions and GitLab CI jobs.
// workload_rules.h then matches them to access keys.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/lru_cache.h"
#include "base/mutex.h"
#include "base/result.h"
#include "server/identity/public_key.h"

namespace cc::identity {

struct IssuerKey {
  explicit IssuerKey(PublicKey public_key) : key(std::move(public_key)) {}
  const PublicKey key;
  std::atomic<bool> is_revoked{false};  // the issuer no longer publishes it
};

// Flattened claims. A nested claim is named by its path, such as "kubernetes.io/pod/name". An array has one entry per
// element. Numbers and booleans are stored as strings.
using WorkloadClaims = std::multimap<std::string, std::string, std::less<>>;

// The contents of a token whose signature and audience are valid.
struct WorkloadIdentity {
  std::string issuer;  // the issuer's name, not its URL
  WorkloadClaims claims;
  std::string description;       // for audit records: the issuer and the claims that name the pod or job; printable
  std::string release_source{};  // CI jobs only; in the format of ReleaseInfo::provenance_json
  std::string owner_claim{};     // WorkloadVerifier::Issuer::owner_claim
  Timestamp not_before{}, expires_at{};
  std::optional<Timestamp> issued_at{};
  std::chrono::milliseconds max_token_lifetime{};
  std::shared_ptr<const IssuerKey> signing_key;

  // Fails with unauthenticated if the token has expired, is not valid yet, exceeds `max_token_lifetime`, or its key was
  // withdrawn.
  Result<> validate(Timestamp now) const;
};
using WorkloadIdentityPtr = std::shared_ptr<const WorkloadIdentity>;

// Knows the issuers and their keys, but does no I/O: server/node/issuer_key_refresher.h fetches the keys. Thread-safe.
class WorkloadVerifier {
 public:
  struct Issuer {
    std::string name;
    std::string url;          // the `iss` claim; Kubernetes clusters often share it and differ only in their keys
    std::string owner_claim;  // optional; identifies a workload's owner, like the well-known claims
    std::chrono::milliseconds max_token_lifetime;
  };
  // `request_key_refresh` is called with the index of an issuer that may have a new key. It must not block or call this
  // object.
  WorkloadVerifier(std::vector<Issuer> issuers, std::function<void(std::size_t issuer)> request_key_refresh);

  const std::vector<Issuer>& issuers() const { return issuers_; }

  // Sets the accepted audiences. Call it before the first verify(), whose results are cached.
  void set_audiences(std::vector<std::string> audiences);

  // Verifies the signature and audience, which takes about 0.1 ms and is cached. The caller must still call
  // WorkloadIdentity::validate(). Returns null if `token` is not a JWT with an issuer.
  //
  // Fails with unauthenticated if the token is invalid, with unavailable while its key may yet be fetched, and with
  // exhausted while the client's network sends many invalid signatures.
  Result<WorkloadIdentityPtr> verify(std::string_view token, std::string_view client_ip, Timestamp now);

  // Call it before each fetch of an issuer's keys. Unknown key IDs seen before this call are rejected if the next
  // replace_issuer_keys() does not supply them.
  void on_jwks_fetch_started(std::size_t issuer_index);
  // Replaces the issuer's keys. Returns true if any were withdrawn.
  bool replace_issuer_keys(std::size_t issuer_index, const std::vector<PublicKey>& keys);

 private:
  struct IssuerKeySet {
    std::vector<std::shared_ptr<IssuerKey>> keys;
    std::uint64_t fetches_started = 0, fetches_done = 0;
    // Hash of a key's id → fetches_started when a token first named it.
    std::map<std::string, std::uint64_t> unknown_key_ids;
  };
  struct Signer {
    std::size_t issuer_index;
    std::shared_ptr<const IssuerKey> key;
  };
  static constexpr std::size_t kFailureCounters = 64;
  struct FailureCounter {
    std::int64_t epoch_second = 0;
    unsigned count = 0;
  };

  Result<std::vector<Signer>> find_signers(std::string_view issuer_url, const boost::json::object& header);
  bool is_key_pending(std::size_t issuer_index, std::string_view key_id) REQUIRES(mutex_);
  Result<Signer> check_signature(std::string_view token, std::string_view issuer_url, std::string_view client_ip,
                                 Timestamp now);

  const std::vector<Issuer> issuers_;
  const std::function<void(std::size_t)> request_key_refresh_;
  Mutex mutex_;  // not held while a signature is verified
  std::vector<std::string> audiences_ GUARDED_BY(mutex_);
  std::vector<IssuerKeySet> key_sets_ GUARDED_BY(mutex_);                                 // parallel to issuers_
  LruCache<Result<WorkloadIdentityPtr>> token_cache_ GUARDED_BY(mutex_);                  // by the hash of the token
  std::array<FailureCounter, kFailureCounters> signature_failures_ GUARDED_BY(mutex_){};  // by the hash of the network
};

}  // namespace cc::identity
