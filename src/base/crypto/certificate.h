// Inspects the validity period and names of X.509 certificates.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

struct ssl_ctx_st;
struct x509_st;

namespace cc {

struct CertificateInfo {
  std::optional<Timestamp> not_before, not_after;
  std::vector<std::string> alt_names;               // DNS names and IP addresses: "*.example.com", "10.0.0.5".
  std::string common_name{};                        // The subject's CN.
  std::vector<std::string> organizational_units{};  // The subject's OU entries.

  // Matches `host` against `alt_names` as a TLS client would: case is ignored, and "*." matches one label.
  bool matches_host(std::string_view host) const;
  // Returns true if `name` equals the common name or one of `alt_names`. Wildcards are not expanded.
  bool has_subject_name(std::string_view name) const;
};
CertificateInfo certificate_info(const x509_st* certificate);

// Both return nullopt if `context` is null or has no certificate.
std::optional<CertificateInfo> certificate_info(const ssl_ctx_st* context);
std::optional<Timestamp> certificate_expiry(const ssl_ctx_st* context);

// Guards a certificate reload. Fails if the certificate in `renewed_context` is expired or not yet valid, unless the
// current certificate has expired too, or its expiry is unknown.
Result<> check_renewed_certificate_dates(std::optional<Timestamp> current_expires_at, const ssl_ctx_st* renewed_context,
                                         Timestamp now);
// Guards a certificate reload. Fails if `current` matches one of `hosts`, whereas `renewed` matches none of them and
// shares no alternative name with `current`.
Result<> check_renewed_certificate_names(const CertificateInfo& current, const CertificateInfo& renewed,
                                         const std::vector<std::string>& hosts);

}  // namespace cc
