// A private certificate authority and the TLS certificates that it signs, for installations without certificates of
// their own. Everything is PEM text; the caller stores it. Keys are never logged and never part of an error.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/crypto/certificate.h"
#include "base/result.h"

namespace cc {

// Where `config-center deploy` installs the authority's certificate on each host. Clients trust it in addition to the
// system's authorities.
inline constexpr const char* kInstalledCaFile = "/etc/ssl/config-center/ca.pem";

struct KeyPair {
  std::string certificate, key;  // PEM
};

// Makes a self-signed certificate. It is valid from an hour before `now`, since clocks differ. With the `key` of an
// earlier authority of the same name, certificates signed by either are valid with both, so the authority can be
// renewed without downtime.
Result<KeyPair> make_certificate_authority(std::string_view name, Wall now, std::chrono::days valid,
                                           std::string_view key = "");

// Signs a certificate for a host, as server and as client. `names`: host names and IP addresses, at least one.
// `unit`: the OU of its subject; empty: none.
Result<KeyPair> issue_certificate(const KeyPair& authority, const std::vector<std::string>& names, Wall now,
                                  std::chrono::days valid, std::string_view unit = "");

// Reads the first certificate in the text. invalid_argument if there is none.
Result<CertificateInfo> read_certificate(std::string_view pem);

// Whether the authority has signed the certificate, and the key belongs to the certificate.
bool is_signed_by(const KeyPair& certificate, std::string_view authority);

}  // namespace cc
