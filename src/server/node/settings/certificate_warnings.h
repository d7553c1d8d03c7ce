// Warnings about expiring or unsuitable TLS certificates of a node.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/crypto/certificate.h"
#include "base/error.h"

namespace cc::node {

struct Settings;

struct ConfiguredCertificate {
  std::string_view setting_name;  // the setting that names the file
  std::string file;
  CertificateInfo info;
};

// A warning that the certificate has expired, is not valid yet, or expires within two weeks, and what to do.
std::optional<LocalizedMessage> certificate_expiry_warning(const ConfiguredCertificate& certificate, Timestamp now);

// A warning that the certificate of server.tls contains no name or address by which clients reach this machine; none if
// it contains one, or if this cannot be determined. May send DNS queries: can block for seconds.
std::optional<LocalizedMessage> certificate_hostname_warning(const Settings& settings,
                                                             const std::vector<ConfiguredCertificate>& certificates);

// Reads the certificates that the settings name. Omits unreadable files.
std::vector<ConfiguredCertificate> load_certificates(const Settings& settings);

}  // namespace cc::node
