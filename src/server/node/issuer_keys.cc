#include "server/node/issuer_keys.h"

#include <chrono>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "net/curl/client.h"
#include "server/node/errors.h"
#include "server/node/logger.h"
#include "server/node/settings/errors.h"

namespace cc::node {
namespace {

constexpr std::chrono::minutes kKeysAreFetchedEvery{5};
constexpr std::chrono::seconds kPauseBetweenFetches{5};  // after a failure, and after a fetch for an unknown key
constexpr std::chrono::seconds kIssuerTimeout{10};
constexpr std::size_t kLargestKeySet = 1u << 20;

std::vector<identity::WorkloadVerifier::Issuer> issuers_to_verify(const std::vector<IssuerSettings>& issuers) {
  std::vector<identity::WorkloadVerifier::Issuer> all;
  all.reserve(issuers.size());
  for (const IssuerSettings& issuer : issuers)
    all.push_back({.name = issuer.name,
                   .url = issuer.url,
                   .owner_claim = issuer.owner_claim,
                   .max_lifetime = issuer.max_lifetime});
  return all;
}

Result<std::string> get_from_issuer(const IssuerSettings& issuer, const std::string& url, const std::stop_token& stop) {
  TRYV(check_key_source(url));
  curl::Request request{.url = url};
  if (!issuer.token_file.empty()) {
    TRY(const std::string token, read_file(issuer.token_file));
    request.headers.emplace_back("Authorization", fmt::format("Bearer {}", trim(token)));
  }
  curl::Options options{.ca_file = issuer.ca_file, .timeout = kIssuerTimeout, .max_body = kLargestKeySet, .stop = stop};
  if (issuer.is_own_cluster) options.proxy = "";
  TRY(curl::Response response, curl::Client().send(request, options));
  if (response.status != 200) return fail(errors::IssuerAnswered{.url = url, .status = response.status});
  return std::move(response.body);
}

// OpenID Connect Discovery 1.0, section 4.
Result<std::string> discover_jwks_url(const IssuerSettings& issuer, const std::stop_token& stop) {
  const std::string url =
      issuer.url.substr(0, issuer.url.find_last_not_of('/') + 1) + "/.well-known/openid-configuration";
  TRY(const std::string text, get_from_issuer(issuer, url, stop));
  boost::system::error_code broken;
  const boost::json::value document = boost::json::parse(text, broken);
  if (!document.is_object() || identity::text_member(document.get_object(), "issuer") != issuer.url)
    return fail(errors::IssuerDiscoveryInvalid{.url = url, .issuer = issuer.url});
  return std::string(identity::text_member(document.get_object(), "jwks_uri"));
}

Result<std::string> fetch_key_set(const IssuerSettings& issuer, const std::stop_token& stop) {
  if (!issuer.jwks_file.empty()) return read_file(issuer.jwks_file);
  if (!issuer.jwks_url.empty()) return get_from_issuer(issuer, issuer.jwks_url, stop);
  TRY(const std::string url, discover_jwks_url(issuer, stop));
  return get_from_issuer(issuer, url, stop);
}

Result<> save_key_set(const Path& file, const std::string& text) {
  if (read_file(file).value_or("") == text) return {};
  TRYV(make_directories(file.parent_path(), 0700));
  return write_file(file, text, 0600);
}

}  // namespace

IssuerKeys::IssuerKeys(std::vector<IssuerSettings> issuers, std::vector<std::string> audiences, Path folder)
    : issuers_(std::move(issuers)),
      folder_(std::move(folder)),
      asked_(issuers_.size()),
      verifier_(issuers_to_verify(issuers_), std::move(audiences), [this](std::size_t issuer) { ask(issuer); }) {
  for (std::size_t i = 0; i < issuers_.size(); ++i) {
    const IssuerSettings& issuer = issuers_[i];
    const auto text = read_file(issuer.jwks_file.empty() ? copy_of(issuer) : Path(issuer.jwks_file));
    if (const auto keys = identity::PublicKey::parse_set(text.value_or(""))) verifier_.set_keys(i, *keys);
  }
}

void IssuerKeys::start(std::function<void()> on_withdrawn) {
  on_withdrawn_ = std::move(on_withdrawn);
  for (std::size_t i = 0; i < issuers_.size(); ++i)
    threads_.emplace_back([this, i](const std::stop_token& stop) { keep_up_to_date(i, stop); });
}

void IssuerKeys::stop() {
  for (std::jthread& thread : threads_)
    thread.request_stop();
  threads_.clear();
}

void IssuerKeys::ask(std::size_t issuer) {
  const std::lock_guard lock(mutex_);
  if (asked_[issuer]) return;
  asked_[issuer] = true;
  asked_changed_.notify_all();
}

void IssuerKeys::keep_up_to_date(std::size_t issuer, const std::stop_token& stop) {
  const std::string& name = issuers_[issuer].name;
  for (bool was_asked = false, failing = false; !stop.stop_requested();) {
    const Result<> done = refresh(issuer, stop);
    if (stop.stop_requested()) return;
    if (!done && !failing) {
      kLog.warn("cannot get the keys of an issuer of workloads; using the known ones and retrying",
                {{"issuer", name}, {"reason", done.error()}});
    }
    if (done && failing) kLog.info("got the keys of an issuer of workloads again", {{"issuer", name}});
    failing = !done;
    if (failing || was_asked) interruptible_sleep(kPauseBetweenFetches, stop);
    std::unique_lock lock(mutex_);
    was_asked =
        failing || asked_changed_.wait_for(lock, stop, kKeysAreFetchedEvery, [&]() -> bool { return asked_[issuer]; });
    asked_[issuer] = false;
  }
}

Result<> IssuerKeys::refresh(std::size_t issuer, const std::stop_token& stop) {
  const IssuerSettings& settings = issuers_[issuer];
  verifier_.begin_fetch(issuer);
  TRY(const std::string text, fetch_key_set(settings, stop));
  const auto keys = identity::PublicKey::parse_set(text);
  if (!keys) return fail(errors::IssuerKeysInvalid{.source = settings.name});
  if (verifier_.set_keys(issuer, *keys)) on_withdrawn_();
  if (!settings.jwks_file.empty()) return {};
  if (const auto saved = save_key_set(copy_of(settings), text); !saved)
    kLog.warn("cannot save the keys of an issuer of workloads", {{"issuer", settings.name}, {"reason", saved.error()}});
  return {};
}

// After a change of the settings, the copy could be that of another issuer.
Path IssuerKeys::copy_of(const IssuerSettings& issuer) const {
  const std::string source = fmt::format("{}\n{}\n{}", issuer.url, issuer.jwks_url, issuer.ca_file);
  return folder_ / fmt::format("{}-{}.json", issuer.name, sha256_hex(source).substr(0, 16));
}

}  // namespace cc::node
