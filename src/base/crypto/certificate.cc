#include "base/crypto/certificate.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <memory>

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/crypto/errors.h"
#include "base/text/text.h"

namespace cc {
namespace {

std::optional<Wall> wall_of(const ASN1_TIME* time) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return std::nullopt;
  return std::chrono::sys_seconds(std::chrono::seconds(::timegm(&parts)));
}

const X509* certificate_of(const ssl_ctx_st* context) {
  return context == nullptr ? nullptr : SSL_CTX_get0_certificate(context);
}

// Why the certificate is not valid at that time; "" if it is valid.
Result<> check_valid_at(const X509* certificate, Wall now) {
  const auto from = wall_of(X509_get0_notBefore(certificate)), until = wall_of(X509_get0_notAfter(certificate));
  if (until && *until <= now) return fail(errors::NewCertificateExpired{.time = format_time(*until)});
  if (from && *from > now) return fail(errors::NewCertificateNotYetValid{.time = format_time(*from)});
  return {};
}

std::vector<std::string> subject_entries(const X509* certificate, int kind) {
  std::vector<std::string> all;
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  for (int at = X509_NAME_get_index_by_NID(subject, kind, -1); at >= 0;
       at = X509_NAME_get_index_by_NID(subject, kind, at)) {
    unsigned char* text = nullptr;
    const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
    if (size >= 0) all.emplace_back(reinterpret_cast<const char*>(text), static_cast<std::size_t>(size));
    OPENSSL_free(text);
  }
  return all;
}

}  // namespace

bool CertificateInfo::has_name(std::string_view name) const {
  return name == common_name || std::ranges::find(names, name) != names.end();
}

bool CertificateInfo::is_for(std::string_view host) const {
  return std::ranges::any_of(names, [&](std::string_view name) {
    if (!name.starts_with("*.")) return equal_ignoring_case(name, host);
    const std::size_t dot = host.find('.');
    return dot != std::string_view::npos && dot > 0 && equal_ignoring_case(name.substr(1), host.substr(dot));
  });
}

CertificateInfo certificate_info(const x509_st* certificate) {
  CertificateInfo facts{.from = wall_of(X509_get0_notBefore(certificate)),
                        .until = wall_of(X509_get0_notAfter(certificate)),
                        .names = {},
                        .units = subject_entries(certificate, NID_organizationalUnitName)};
  if (const auto common = subject_entries(certificate, NID_commonName); !common.empty())
    facts.common_name = common.back();
  const std::unique_ptr<GENERAL_NAMES, void (*)(GENERAL_NAMES*)> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    const bool is_address = name->type == GEN_IPADD;
    if (!is_address && name->type != GEN_DNS) continue;
    const ASN1_STRING* const value = is_address ? name->d.iPAddress : name->d.dNSName;
    const unsigned char* const bytes = ASN1_STRING_get0_data(value);
    const auto size = static_cast<std::size_t>(ASN1_STRING_length(value));
    if (!is_address) {
      facts.names.emplace_back(reinterpret_cast<const char*>(bytes), size);
      continue;
    }
    std::array<char, INET6_ADDRSTRLEN> text{};
    if ((size == 4 || size == 16) &&
        ::inet_ntop(size == 4 ? AF_INET : AF_INET6, bytes, text.data(), text.size()) != nullptr)
      facts.names.emplace_back(text.data());
  }
  return facts;
}

std::optional<CertificateInfo> certificate_info(const ssl_ctx_st* context) {
  const X509* certificate = certificate_of(context);
  if (certificate == nullptr) return std::nullopt;
  return certificate_info(certificate);
}

std::optional<Wall> expiry_of(const ssl_ctx_st* context) {
  const X509* certificate = certificate_of(context);
  return certificate == nullptr ? std::nullopt : wall_of(X509_get0_notAfter(certificate));
}

Result<> check_renewed(std::optional<Wall> in_use_expires, const ssl_ctx_st* next, Wall now) {
  const X509* certificate = certificate_of(next);
  if (certificate == nullptr || !in_use_expires || *in_use_expires <= now) return {};
  return check_valid_at(certificate, now);
}

Result<> check_names(const CertificateInfo& in_use, const CertificateInfo& next,
                     const std::vector<std::string>& hosts) {
  const auto is_for_one = [&](const CertificateInfo& facts) {
    return std::ranges::any_of(hosts, [&](const std::string& host) { return facts.is_for(host); });
  };
  const auto is_kept = [&](const std::string& name) { return std::ranges::find(next.names, name) != next.names.end(); };
  if (!is_for_one(in_use) || is_for_one(next) || std::ranges::any_of(in_use.names, is_kept)) return {};
  return fail(errors::NewCertificateHasOtherNames{
      .names = next.names.empty() ? ErrorValue(errors::CertificateNamesNone{}) : ErrorValue(next.names),
      .names_in_use = in_use.names});
}

}  // namespace cc
