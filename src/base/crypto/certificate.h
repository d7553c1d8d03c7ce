// The validity and the names of a TLS certificate.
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
  std::vector<std::string> alt_names;               // host names and addresses: "*.example.com", "10.0.0.5"
  std::string common_name{};                        // CN of the subject
  std::vector<std::string> organizational_units{};  // OU of the subject

  bool matches_host(std::string_view host) const;  // checks it as a client that connects to `host`
  bool has_name(std::string_view name) const;  // exactly, as its common name or in `alt_names`; wildcards do not count
};
CertificateInfo certificate_info(const x509_st* certificate);

// Reads the certificate in `context`; nothing if there is none.
std::optional<CertificateInfo> certificate_info(const ssl_ctx_st* context);
std::optional<Timestamp> certificate_expiry(const ssl_ctx_st* context);

// For reloading certificates. Refuses the certificate of `renewed` if it is not valid now, unless the current one,
// which expires at `current_expires_at`, is invalid, too.
Result<> validate_renewal_period(std::optional<Timestamp> current_expires_at, const ssl_ctx_st* renewed, Timestamp now);
// For reloading certificates. Refuses `renewed` if the current certificate is for one of `hosts`, and `renewed` is
// neither for one of them nor for any name of the current one.
Result<> validate_renewal_names(const CertificateInfo& current, const CertificateInfo& renewed,
                                const std::vector<std::string>& hosts);

}  // namespace cc
