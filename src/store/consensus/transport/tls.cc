#include "store/consensus/transport/tls.h"

#include <algorithm>
#include <array>
#include <vector>

#include <openssl/ssl.h>

#include "base/crypto/crypto.h"
#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

using boost::system::error_code;

constexpr std::string_view kIdentity = "config-center";
// The names for ALPN. Their number is the version of the protocol: nodes with different numbers cannot connect.
constexpr std::string_view kMessagesAlpn = "cc-messages/2", kFileAlpn = "cc-file/2";
// Both use the hash function of the key.
constexpr const char* kCiphers = "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256";
constexpr std::array<unsigned char, 2> kAes128GcmSha256{0x13, 0x01};

std::unexpected<Error> tls_file_error(const LocalizedMessage& kind, const Path& file, const error_code& error) {
  return fail(errors::RaftTlsFileUnreadable{.kind = kind, .file = file.string(), .cause = error.message()});
}

const unsigned char* as_unsigned_bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

// --- the key derived from the secret ---

struct SharedKey {
  std::string identity, bytes;
};
using SharedKeys = std::vector<SharedKey>;  // a dialer offers the first

// The index of the keys in a context, which frees them.
int keys_index() {
  static const int index =
      SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, [](void*, void* data, CRYPTO_EX_DATA*, int, long, void*) {
        const std::unique_ptr<SharedKeys> keys(static_cast<SharedKeys*>(data));
        if (!keys) return;
        for (SharedKey& key : *keys)
          OPENSSL_cleanse(key.bytes.data(), key.bytes.size());
      });
  return index;
}

const SharedKeys& get_shared_keys(const SSL* tls) {
  return *static_cast<const SharedKeys*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(tls), keys_index()));
}

SSL_SESSION* make_psk_session(SSL* tls, const SharedKey& key) {
  const SSL_CIPHER* const cipher = SSL_CIPHER_find(tls, kAes128GcmSha256.data());
  SSL_SESSION* const session = SSL_SESSION_new();
  if (cipher != nullptr && session != nullptr &&
      SSL_SESSION_set1_master_key(session, as_unsigned_bytes(key.bytes), key.bytes.size()) == 1 &&
      // Sets the context of this side: otherwise OpenSSL assumes that the session belongs to another program.
      SSL_SESSION_set1_id_context(session, as_unsigned_bytes(kIdentity), kIdentity.size()) == 1 &&
      SSL_SESSION_set_cipher(session, cipher) == 1 && SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) == 1) {
    return session;
  }
  SSL_SESSION_free(session);
  return nullptr;
}

int offer_key(SSL* tls, const EVP_MD* hash, const unsigned char** identity, std::size_t* size, SSL_SESSION** session) {
  const SharedKey& key = get_shared_keys(tls).front();
  *session = hash == nullptr || EVP_MD_is_a(hash, "SHA256") == 1 ? make_psk_session(tls, key) : nullptr;
  *identity = as_unsigned_bytes(key.identity);
  *size = key.identity.size();
  return 1;
}

int find_key(SSL* tls, const unsigned char* identity, std::size_t size, SSL_SESSION** session) {
  const SharedKeys& keys = get_shared_keys(tls);
  const std::string_view requested(reinterpret_cast<const char*>(identity), size);
  const auto key = std::ranges::find(keys, requested, &SharedKey::identity);
  *session = key != keys.end() ? make_psk_session(tls, *key) : nullptr;
  return 1;
}

SharedKey derive_shared_key(std::string_view secret) {
  return {.identity = to_hex(hmac_sha256(secret, "config-center: name of the key")).substr(0, 16),
          .bytes = hmac_sha256(secret, "config-center: TLS between nodes")};
}

// A dialer with two secrets names the one that it uses. kIdentity means the acceptor's own secret.
void configure_psk(TlsContext& context, std::string_view secret, std::string_view previous_secret) {
  const SharedKey named = derive_shared_key(secret), unnamed{.identity = std::string(kIdentity), .bytes = named.bytes};
  SSL_CTX* const native = context.native_handle();
  SSL_CTX_set_ex_data(native, keys_index(),
                      previous_secret.empty() ? new SharedKeys{unnamed, named}
                                              : new SharedKeys{named, unnamed, derive_shared_key(previous_secret)});
  SSL_CTX_set_psk_use_session_callback(native, offer_key);
  SSL_CTX_set_psk_find_session_callback(native, find_key);
  // With a key, certificates are not accepted.
  SSL_CTX_set_session_id_context(native, as_unsigned_bytes(kIdentity), kIdentity.size());
  context.set_verify_mode(asio::ssl::verify_peer);
}

// --- purpose of a connection ---

std::optional<ConnectionPurpose> parse_purpose(std::string_view name) {
  if (name == kMessagesAlpn) return ConnectionPurpose::messages;
  if (name == kFileAlpn) return ConnectionPurpose::file_transfer;
  return std::nullopt;
}

int choose_purpose(SSL*, const unsigned char** out, unsigned char* size, const unsigned char* offered, unsigned length,
                   void*) {
  std::string_view rest(reinterpret_cast<const char*>(offered), length);
  while (!rest.empty()) {
    const std::string_view name = rest.substr(1, static_cast<unsigned char>(rest[0]));
    if (parse_purpose(name)) {
      *out = as_unsigned_bytes(name);
      *size = static_cast<unsigned char>(name.size());
      return SSL_TLSEXT_ERR_OK;
    }
    rest.remove_prefix(std::min(rest.size(), 1 + name.size()));
  }
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

}  // namespace

Result<TlsContextPtr> load_tls_context(const Path& certificate_file, const Path& key_file, const Path& ca_file,
                                       std::string_view cluster_secret, std::string_view previous_cluster_secret) {
  auto context = std::make_shared<TlsContext>(TlsContext::tls);
  SSL_CTX* const native = context->native_handle();
  SSL_CTX_set_min_proto_version(native, TLS1_3_VERSION);
  SSL_CTX_set_ciphersuites(native, kCiphers);
  SSL_CTX_set_num_tickets(native, 0);
  SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_alpn_select_cb(native, choose_purpose, nullptr);
  if (certificate_file.empty() && key_file.empty() && ca_file.empty()) {
    configure_psk(*context, cluster_secret, previous_cluster_secret);
    return context;
  }
  if (certificate_file.empty() || key_file.empty() || ca_file.empty()) {
    return fail(errors::RaftTlsFilesIncomplete{});
  }
  error_code error;
  context->use_certificate_chain_file(certificate_file.string(), error);
  if (error) return tls_file_error(errors::RaftTlsCertificate{}, certificate_file, error);
  context->use_private_key_file(key_file.string(), TlsContext::pem, error);
  if (error) return tls_file_error(errors::RaftTlsKey{}, key_file, error);
  context->load_verify_file(ca_file.string(), error);
  if (error) return tls_file_error(errors::RaftTlsCa{}, ca_file, error);
  context->set_verify_mode(asio::ssl::verify_peer | asio::ssl::verify_fail_if_no_peer_cert);
  return context;
}

bool has_certificate(const TlsContext& context) {
  return SSL_CTX_get0_certificate(const_cast<TlsContext&>(context).native_handle()) != nullptr;
}

void set_alpn_purpose(ConnectionPurpose purpose, SSL* tls) {
  const std::string_view name = purpose == ConnectionPurpose::file_transfer ? kFileAlpn : kMessagesAlpn;
  const std::string list = static_cast<char>(name.size()) + std::string(name);
  SSL_set_alpn_protos(tls, as_unsigned_bytes(list), static_cast<unsigned>(list.size()));
}

std::optional<ConnectionPurpose> negotiated_purpose(const SSL* tls) {
  const unsigned char* name = nullptr;
  unsigned size = 0;
  SSL_get0_alpn_selected(tls, &name, &size);
  return parse_purpose({reinterpret_cast<const char*>(name), size});
}

std::string compute_auth_proof(SSL* tls, std::string_view secret, ConnectionSide side) {
  constexpr std::string_view kLabel = "EXPORTER-config-center-nodes";
  std::string exported(32, '\0');
  // Fails only before the handshake is done, or without memory: then the proof is invalid.
  if (SSL_export_keying_material(tls, reinterpret_cast<unsigned char*>(exported.data()), exported.size(), kLabel.data(),
                                 kLabel.size(), nullptr, 0, 0) != 1) {
    exported = random_bytes(exported.size());
  }
  return hmac_sha256(secret, (side == ConnectionSide::dialer ? "dialer " : "acceptor ") + exported);
}

}  // namespace cc::consensus
