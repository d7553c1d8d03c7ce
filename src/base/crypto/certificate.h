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
  std::optional<Wall> from, until;
  std::vector<std::string> names;    // host names and addresses: "*.example.com", "10.0.0.5"
  std::string common_name{};         // CN of the subject
  std::vector<std::string> units{};  // OU of the subject

  bool is_for(std::string_view host) const;    // checks it as a client that connects to `host`
  bool has_name(std::string_view name) const;  // exactly, as its common name or in `names`; wildcards do not count
};
CertificateInfo certificate_info(const x509_st* certificate);

// Reads the certificate in `context`; nothing if there is none.
std::optional<CertificateInfo> certificate_info(const ssl_ctx_st* context);
std::optional<Wall> expiry_of(const ssl_ctx_st* context);

// For reloading certificates. Refuses the certificate of `next` if it is not valid now, unless the current one, which
// expires at `in_use_expires`, is invalid, too.
Result<> check_renewed(std::optional<Wall> in_use_expires, const ssl_ctx_st* next, Wall now);
// For reloading certificates. Refuses `next` if the current certificate is for one of `hosts`, and `next` is neither
// for one of them nor for any name of the current one.
Result<> check_names(const CertificateInfo& in_use, const CertificateInfo& next, const std::vector<std::string>& hosts);

}  // namespace cc
