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
  std::string certificate_pem, key_pem;  // PEM
};

// Makes a self-signed certificate. It is valid from an hour before `now`, since clocks differ. With the
// `existing_key_pem` of an earlier authority of the same name, certificates signed by either are valid with both, so
// the authority can be renewed without downtime.
Result<CertificateAndKey> make_certificate_authority(std::string_view common_name, Timestamp now,
                                                     std::chrono::days validity,
                                                     std::string_view existing_key_pem = "");

// Signs a certificate for a host, as server and as client. `names`: host names and IP addresses, at least one.
// `organizational_unit`: the OU of its subject; empty: none.
Result<CertificateAndKey> issue_certificate(const CertificateAndKey& authority, const std::vector<std::string>& names,
                                            Timestamp now, std::chrono::days validity,
                                            std::string_view organizational_unit = "");

// Reads the first certificate in the text. invalid_argument if there is none.
Result<CertificateInfo> parse_certificate(std::string_view pem);

// Whether the authority has signed the certificate, and the key belongs to the certificate.
bool is_signed_by(const CertificateAndKey& certificate, std::string_view authority_pem);

}  // namespace cc
