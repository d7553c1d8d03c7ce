#include "net/curl/ca_store.h"

#include <unistd.h>

#include <chrono>
#include <map>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include "base/clock.h"
#include "base/crypto/certificate_authority.h"
#include "base/mutex.h"

namespace cc::curl {
namespace {

constexpr std::chrono::seconds kCaStoreTtl{10};

struct CachedCaStore {
  X509_STORE* store = nullptr;  // one reference; each connection has its own
  SteadyTime loaded_at{};
};

bool load_ca_certificates(X509_STORE* store, const std::string& ca_file, TrustPolicy trust_policy) {
  if (!ca_file.empty() && X509_STORE_load_file(store, ca_file.c_str()) != 1) return false;
  if (trust_policy == TrustPolicy::file_or_system) {
    if (!ca_file.empty()) return true;
    if (::access(kInstalledCaFile, R_OK) == 0) X509_STORE_load_file(store, kInstalledCaFile);
  }
  return X509_STORE_set_default_paths(store) == 1;
}

X509_STORE* load_ca_store(const std::string& ca_file, TrustPolicy trust_policy) {
  X509_STORE* const store = X509_STORE_new();
  if (store == nullptr) return nullptr;
  if (!load_ca_certificates(store, ca_file, trust_policy)) {
    X509_STORE_free(store);
    ERR_clear_error();
    return nullptr;
  }
  // As libcurl does: an intermediate CA can be trusted without its root.
  X509_STORE_set_flags(store, X509_V_FLAG_TRUSTED_FIRST | X509_V_FLAG_PARTIAL_CHAIN);
  return store;
}

}  // namespace

bool install_ca_store(void* ssl_context, const std::string& ca_file, TrustPolicy trust_policy) {
  static Mutex mutex;
  // Never destroyed, because OpenSSL can be shut down earlier.
  static auto* const stores GUARDED_BY(mutex) = new std::map<std::pair<std::string, TrustPolicy>, CachedCaStore>();
  const MutexLock lock(mutex);
  CachedCaStore& cached = (*stores)[std::pair(ca_file, trust_policy)];
  if (cached.store == nullptr || steady_now() - cached.loaded_at >= kCaStoreTtl) {
    X509_STORE_free(cached.store);
    cached.store = load_ca_store(ca_file, trust_policy);
    cached.loaded_at = steady_now();
  }
  // SSL_CTX_set1_verify_cert_store(), without the cast in this macro.
  return cached.store != nullptr &&
         SSL_CTX_ctrl(static_cast<SSL_CTX*>(ssl_context), SSL_CTRL_SET_VERIFY_CERT_STORE, 1, cached.store) == 1;
}

}  // namespace cc::curl
