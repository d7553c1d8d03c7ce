#include "net/curl/ca_store.h"

#include <unistd.h>

#include <chrono>
#include <map>
#include <mutex>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include "base/clock.h"
#include "base/crypto/certificate_authority.h"

namespace cc::curl {
namespace {

constexpr std::chrono::seconds kReloadCaStoreAfter{10};

struct LoadedCaStore {
  X509_STORE* store = nullptr;  // one reference; each connection has its own
  Mono loaded{};
};

bool load_cas(X509_STORE* store, const std::string& file, Trust trust) {
  if (!file.empty() && X509_STORE_load_file(store, file.c_str()) != 1) return false;
  if (trust == Trust::file_or_machine) {
    if (!file.empty()) return true;
    if (::access(kInstalledCaFile, R_OK) == 0) X509_STORE_load_file(store, kInstalledCaFile);
  }
  return X509_STORE_set_default_paths(store) == 1;
}

X509_STORE* load_ca_store(const std::string& file, Trust trust) {
  X509_STORE* const store = X509_STORE_new();
  if (store == nullptr) return nullptr;
  if (!load_cas(store, file, trust)) {
    X509_STORE_free(store);
    ERR_clear_error();
    return nullptr;
  }
  // As libcurl does: an intermediate CA can be trusted without its root.
  X509_STORE_set_flags(store, X509_V_FLAG_TRUSTED_FIRST | X509_V_FLAG_PARTIAL_CHAIN);
  return store;
}

}  // namespace

bool use_ca_store(void* ssl_context, const std::string& file, Trust trust) {
  static std::mutex mutex;
  // Never destroyed, because OpenSSL can be shut down earlier.
  static auto* const stores = new std::map<std::pair<std::string, Trust>, LoadedCaStore>();
  const std::lock_guard lock(mutex);
  LoadedCaStore& known = (*stores)[std::pair(file, trust)];
  if (known.store == nullptr || mono_now() - known.loaded >= kReloadCaStoreAfter) {
    X509_STORE_free(known.store);
    known.store = load_ca_store(file, trust);
    known.loaded = mono_now();
  }
  // SSL_CTX_set1_verify_cert_store(), without the cast in this macro.
  return known.store != nullptr &&
         SSL_CTX_ctrl(static_cast<SSL_CTX*>(ssl_context), SSL_CTRL_SET_VERIFY_CERT_STORE, 1, known.store) == 1;
}

}  // namespace cc::curl
