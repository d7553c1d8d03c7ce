#include "server/identity/workload_token.h"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/release_source.h"
#include "server/identity/address.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

namespace json = boost::json;

constexpr std::chrono::minutes kIssuerMayBeAhead{1};  // its clock
constexpr std::size_t kBytesOfVerifiedTokens = 32u << 20;
constexpr std::size_t kBytesOfAClaim = 128;  // in addition to its name and value
constexpr std::size_t kMaxUnknownKeys = 4096;
constexpr unsigned kMaxWrongSignatures = 200;  // per second, from one network
constexpr std::size_t kLongestClaimName = 128, kLongestDescribedValue = 200;

// Of Kubernetes, GitHub and GitLab.
constexpr std::array<std::string_view, 8> kDescribedClaims{
    "sub", "kubernetes.io/pod/name", "workflow_ref", "run_id", "actor", "pipeline_id", "job_id", "user_login"};

std::unexpected<Error> refuse_workload(const Phrase& why) {
  return fail(errors::WorkloadTokenRefused{.why = why});
}

void flatten_claim(const std::string& name, const json::value& value, WorkloadClaims& into) {
  if (name.size() > kLongestClaimName || value.is_null()) return;
  if (value.is_object()) {
    for (const auto& member : value.get_object())
      flatten_claim(name + "/" + std::string(member.key()), member.value(), into);
  } else if (value.is_array()) {
    for (const json::value& item : value.get_array())
      flatten_claim(name, item, into);
  } else {
    into.emplace(name, value.is_string() ? std::string(value.get_string()) : json::serialize(value));
  }
}

std::string describe_workload(const WorkloadVerifier::Issuer& issuer, const WorkloadClaims& claims) {
  std::string text = issuer.name;
  const auto add = [&](std::string_view name) {
    if (const auto at = claims.find(name); at != claims.end())
      text += fmt::format(" {}={}", name, printable(at->second, kLongestDescribedValue, " \\"));
  };
  if (!issuer.owner_claim.empty() && std::ranges::count(kDescribedClaims, issuer.owner_claim) == 0)
    add(issuer.owner_claim);
  for (const std::string_view name : kDescribedClaims)
    add(name);
  return text;
}

// Tokens of GitLab come from its own host, and those of GitHub from token.actions.HOST or HOST/_services/token.
std::string source_of_job(const WorkloadClaims& claims) {
  const auto claim = [&](std::string_view name) {
    const auto at = claims.find(name);
    return at == claims.end() ? std::string() : at->second;
  };
  const bool is_gitlab = claims.contains("project_path");
  if (!is_gitlab && !claims.contains("repository")) return "";
  std::string site = claim("iss");
  site = site.substr(0, site.find("/_services/token"));
  if (constexpr std::string_view kOfGitHub = "https://token.actions."; site.starts_with(kOfGitHub)) {
    const std::string host = site.substr(kOfGitHub.size(), site.find('/', kOfGitHub.size()) - kOfGitHub.size());
    site = "https://" + (host == "githubusercontent.com" ? "github.com" : host);
  }
  const std::string repository = site + "/" + claim(is_gitlab ? "project_path" : "repository");
  const std::string run = claim(is_gitlab ? "job_id" : "run_id");
  return source_as_text(
      cleaned({.repository = repository,
               .commit = claim("sha"),
               .run = run.empty() ? "" : repository + (is_gitlab ? "/-/jobs/" : "/actions/runs/") + run,
               .user = claim(is_gitlab ? "user_login" : "actor"),
               .verified = true}));
}

// Nothing if the claim is missing.
Result<std::optional<Wall>> time_claim(const json::object& claims, std::string_view name) {
  const json::value* const value = claims.if_contains(name);
  if (value == nullptr || value->is_null()) return std::optional<Wall>();
  if (const auto time = time_member(claims, name)) return time;
  return refuse_workload(errors::WorkloadClaimNotATime{.claim = name});
}

Result<> check_audience(const WorkloadClaims& claims, const std::vector<std::string>& accepted) {
  const auto [first, last] = claims.equal_range("aud");
  if (first == last) return refuse_workload(errors::IdTokenLacksClaim{.claim = "aud"});
  if (std::any_of(first, last, [&](const auto& each) { return std::ranges::count(accepted, each.second) > 0; }))
    return {};
  return refuse_workload(errors::WorkloadOtherAudience{.audience = first->second});
}

Result<WorkloadPtr> read_workload(const json::object& claims, const WorkloadVerifier::Issuer& issuer,
                                  std::shared_ptr<const IssuerKey> key, const std::vector<std::string>& audiences) {
  Workload workload{.issuer = issuer.name,
                    .owner_claim = issuer.owner_claim,
                    .max_lifetime = issuer.max_lifetime,
                    .signed_with = std::move(key)};
  for (const auto& claim : claims)
    flatten_claim(std::string(claim.key()), claim.value(), workload.claims);
  TRYV(check_audience(workload.claims, audiences));
  TRY(const auto expires, time_claim(claims, "exp"));
  TRY(const auto not_before, time_claim(claims, "nbf"));
  TRY(const auto issued, time_claim(claims, "iat"));
  if (!expires) return refuse_workload(errors::IdTokenLacksClaim{.claim = "exp"});
  workload.expires = *expires;
  workload.not_before = not_before.value_or(Wall{});
  workload.issued = issued ? issued : not_before;
  workload.description = describe_workload(issuer, workload.claims);
  workload.source = source_of_job(workload.claims);
  return std::make_shared<const Workload>(std::move(workload));
}

std::size_t bytes_of_workload(const Workload& workload) {
  std::size_t bytes = sizeof workload + workload.description.size() + workload.source.size();
  for (const auto& [name, value] : workload.claims)
    bytes += kBytesOfAClaim + name.size() + value.size();
  return bytes;
}

}  // namespace

Result<> Workload::check_valid(Wall now) const {
  if (expires <= now) return refuse_workload(errors::WorkloadTokenExpired{.time = format_time(expires)});
  if (not_before - kIssuerMayBeAhead > now) return refuse_workload(errors::IdTokenNotValidYet{});
  if (expires - std::min(issued.value_or(now), now) > max_lifetime + kIssuerMayBeAhead)
    return refuse_workload(errors::WorkloadTokenLivesTooLong{.limit = format_duration(max_lifetime)});
  if (signed_with->withdrawn) return refuse_workload(errors::WorkloadUnknownKey{});
  return {};
}

WorkloadVerifier::WorkloadVerifier(std::vector<Issuer> issuers, std::vector<std::string> audiences,
                                   std::function<void(std::size_t)> ask_for_keys)
    : issuers_(std::move(issuers)),
      audiences_(std::move(audiences)),
      ask_for_keys_(std::move(ask_for_keys)),
      keys_(issuers_.size()),
      verified_(kBytesOfVerifiedTokens) {}

Result<WorkloadPtr> WorkloadVerifier::verify(std::string_view token, std::string_view address, Wall now) {
  const std::string hash = sha256(token);
  {
    const std::lock_guard lock(mutex_);
    const Result<WorkloadPtr>* const known = verified_.find(hash);
    // A key that was withdrawn may have been published again.
    if (known != nullptr && !(*known && (**known)->signed_with->withdrawn)) return *known;
  }
  const auto claims = part_of_token(token, 1);
  if (!claims || !claims->contains("iss")) return nullptr;
  TRY(const Signer signer, check_signature(token, text_member(*claims, "iss"), address, now));
  // A refusal is kept, too: everybody can get a token that GitHub has signed.
  Result<WorkloadPtr> workload = read_workload(*claims, issuers_[signer.issuer], signer.key, audiences_);
  const std::lock_guard lock(mutex_);
  verified_.put(hash, workload, workload ? bytes_of_workload(**workload) : token.size());
  return workload;
}

Result<WorkloadVerifier::Signer> WorkloadVerifier::check_signature(std::string_view token, std::string_view url,
                                                                   std::string_view address, Wall now) {
  const auto header = part_of_token(token, 0);
  if (!header || header->contains("crit")) return refuse_workload(errors::IdTokenNotJwt{});
  TRY(const std::vector<Signer> signers, find_signers(url, *header));

  // Networks share the counters, but with other ones in each second.
  const std::int64_t second = std::chrono::floor<std::chrono::seconds>(now).time_since_epoch().count();
  WrongSignatures& wrong = wrong_[hash128(fmt::format("{} {}", second, network_of(address))).low % wrong_.size()];
  {
    const std::lock_guard lock(mutex_);
    if (wrong.second != second) wrong = {.second = second};
    if (wrong.count >= kMaxWrongSignatures) return fail(errors::TooManyWrongSignatures{});
  }
  for (const Signer& signer : signers) {
    if (signer.key->key.has_signed(token)) return signer;
  }
  const std::lock_guard lock(mutex_);
  ++wrong.count;
  return refuse_workload(errors::IdTokenWrongSignature{});
}

Result<std::vector<WorkloadVerifier::Signer>> WorkloadVerifier::find_signers(std::string_view url,
                                                                             const json::object& header) {
  if (std::ranges::find(issuers_, url, &Issuer::url) == issuers_.end())
    return refuse_workload(errors::WorkloadUnknownIssuer{.issuer = url});
  const std::string_view algorithm = text_member(header, "alg"), key_id = text_member(header, "kid");
  if (!is_public_key_algorithm(algorithm))
    return refuse_workload(errors::IdTokenOtherAlgorithm{.algorithm = printable(algorithm, 20)});

  std::vector<Signer> signers;
  const std::lock_guard lock(mutex_);
  for (std::size_t i = 0; i < issuers_.size(); ++i) {
    if (issuers_[i].url != url) continue;
    for (const auto& each : keys_[i].keys) {
      if (each->key.id() == key_id && each->key.is_for(algorithm)) signers.push_back({.issuer = i, .key = each});
    }
  }
  if (!signers.empty()) return signers;
  bool is_pending = false;
  for (std::size_t i = 0; i < issuers_.size(); ++i) {
    if (issuers_[i].url == url && may_be_new(i, key_id)) is_pending = true;
  }
  if (is_pending) return fail(errors::IssuerKeysPending{.issuer = url});
  return refuse_workload(errors::WorkloadUnknownKey{});
}

// Requires: the lock.
bool WorkloadVerifier::may_be_new(std::size_t issuer, std::string_view key_id) {
  KeysOfIssuer& of = keys_[issuer];
  if (of.unknown.size() >= kMaxUnknownKeys) of.unknown.clear();
  const std::uint64_t first_named = of.unknown.try_emplace(sha256(key_id), of.fetches_begun).first->second;
  ask_for_keys_(issuer);  // also for a key that counts as wrong: it may be published later
  return of.fetches_done <= first_named;
}

void WorkloadVerifier::begin_fetch(std::size_t issuer) {
  const std::lock_guard lock(mutex_);
  ++keys_[issuer].fetches_begun;
}

bool WorkloadVerifier::set_keys(std::size_t issuer, const std::vector<PublicKey>& keys) {
  const std::lock_guard lock(mutex_);
  KeysOfIssuer& of = keys_[issuer];
  of.fetches_done = of.fetches_begun;
  const std::size_t withdrawn = std::erase_if(of.keys, [&](const std::shared_ptr<IssuerKey>& known) {
    known->withdrawn = std::ranges::find(keys, known->key) == keys.end();
    return known->withdrawn.load();
  });
  for (const PublicKey& key : keys) {
    if (std::ranges::none_of(of.keys, [&](const auto& known) { return known->key == key; }))
      of.keys.push_back(std::make_shared<IssuerKey>(key));
  }
  return withdrawn > 0;
}

}  // namespace cc::identity
