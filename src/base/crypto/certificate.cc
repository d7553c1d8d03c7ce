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

std::optional<Timestamp> to_timestamp(const ASN1_TIME* time) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return std::nullopt;
  return std::chrono::sys_seconds(std::chrono::seconds(::timegm(&parts)));
}

const X509* get_certificate(const ssl_ctx_st* context) {
  return context == nullptr ? nullptr : SSL_CTX_get0_certificate(context);
}

Result<> check_valid_at(const X509* certificate, Timestamp now) {
  const auto not_before = to_timestamp(X509_get0_notBefore(certificate)),
             not_after = to_timestamp(X509_get0_notAfter(certificate));
  if (not_after && *not_after <= now) return fail(errors::NewCertificateExpired{.time = format_timestamp(*not_after)});
  if (not_before && *not_before > now)
    return fail(errors::NewCertificateNotYetValid{.time = format_timestamp(*not_before)});
  return {};
}

std::vector<std::string> subject_entries(const X509* certificate, int nid) {
  std::vector<std::string> entries;
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  for (int index = X509_NAME_get_index_by_NID(subject, nid, -1); index >= 0;
       index = X509_NAME_get_index_by_NID(subject, nid, index)) {
    unsigned char* text = nullptr;
    const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
    if (size >= 0) entries.emplace_back(reinterpret_cast<const char*>(text), static_cast<std::size_t>(size));
    OPENSSL_free(text);
  }
  return entries;
}

}  // namespace

bool CertificateInfo::has_subject_name(std::string_view name) const {
  return name == common_name || std::ranges::find(alt_names, name) != alt_names.end();
}

bool CertificateInfo::matches_host(std::string_view host) const {
  return std::ranges::any_of(alt_names, [&](std::string_view name) {
    if (!name.starts_with("*.")) return equals_ignore_case(name, host);
    const std::size_t dot = host.find('.');
    return dot != std::string_view::npos && dot > 0 && equals_ignore_case(name.substr(1), host.substr(dot));
  });
}

CertificateInfo certificate_info(const x509_st* certificate) {
  CertificateInfo info{.not_before = to_timestamp(X509_get0_notBefore(certificate)),
                       .not_after = to_timestamp(X509_get0_notAfter(certificate)),
                       .alt_names = {},
                       .organizational_units = subject_entries(certificate, NID_organizationalUnitName)};
  if (const auto common = subject_entries(certificate, NID_commonName); !common.empty())
    info.common_name = common.back();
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
      info.alt_names.emplace_back(reinterpret_cast<const char*>(bytes), size);
      continue;
    }
    std::array<char, INET6_ADDRSTRLEN> text{};
    if ((size == 4 || size == 16) &&
        ::inet_ntop(size == 4 ? AF_INET : AF_INET6, bytes, text.data(), text.size()) != nullptr)
      info.alt_names.emplace_back(text.data());
  }
  return info;
}

std::optional<CertificateInfo> certificate_info(const ssl_ctx_st* context) {
  const X509* certificate = get_certificate(context);
  if (certificate == nullptr) return std::nullopt;
  return certificate_info(certificate);
}

std::optional<Timestamp> certificate_expiry(const ssl_ctx_st* context) {
  const X509* certificate = get_certificate(context);
  return certificate == nullptr ? std::nullopt : to_timestamp(X509_get0_notAfter(certificate));
}

Result<> check_renewed_certificate_dates(std::optional<Timestamp> current_expires_at, const ssl_ctx_st* renewed_context,
                                         Timestamp now) {
  const X509* certificate = get_certificate(renewed_context);
  if (certificate == nullptr || !current_expires_at || *current_expires_at <= now) return {};
  return check_valid_at(certificate, now);
}

Result<> check_renewed_certificate_names(const CertificateInfo& current, const CertificateInfo& renewed,
                                         const std::vector<std::string>& hosts) {
  const auto matches_any_host = [&](const CertificateInfo& info) {
    return std::ranges::any_of(hosts, [&](const std::string& host) { return info.matches_host(host); });
  };
  const auto is_retained = [&](const std::string& name) {
    return std::ranges::find(renewed.alt_names, name) != renewed.alt_names.end();
  };
  if (!matches_any_host(current) || matches_any_host(renewed) || std::ranges::any_of(current.alt_names, is_retained))
    return {};
  return fail(errors::NewCertificateHasOtherNames{
      .names = renewed.alt_names.empty() ? MessageArg(errors::CertificateNamesNone{}) : MessageArg(renewed.alt_names),
      .names_in_use = current.alt_names});
}

}  // namespace cc
