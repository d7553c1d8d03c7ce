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

struct CertificateAndKey {
  std::string certificate_pem, key_pem;
};

// Creates a self-signed CA certificate, backdated by an hour to allow for clock skew. Generates a P-256 key unless
// `existing_key_pem` is given. To renew a CA without downtime, pass its name and key: certificates signed by either the
// old or the new CA then verify against both.
Result<CertificateAndKey> make_certificate_authority(std::string_view common_name, Timestamp now,
                                                     std::chrono::days validity,
                                                     std::string_view existing_key_pem = "");

// Generates a key and a certificate for both server and client authentication. `subject_names` lists host names and IP
// addresses, and must not be empty. A non-empty `organizational_unit` becomes the subject's OU.
Result<CertificateAndKey> issue_certificate(const CertificateAndKey& authority,
                                            const std::vector<std::string>& subject_names, Timestamp now,
                                            std::chrono::days validity, std::string_view organizational_unit = "");

// Parses the first certificate in `pem`. Fails with invalid_argument if there is none.
Result<CertificateInfo> parse_certificate(std::string_view pem);

// Returns true if the CA signed the certificate and the private key matches it. Does not check expiry.
bool is_signed_by(const CertificateAndKey& certificate, std::string_view authority_pem);

}  // namespace cc
