#include "net/http/transport/plain_http.h"

#include <boost/asio/ip/address.hpp>

#include "base/text/text.h"
#include "net/http/errors.h"
#include "net/http/transport/tls.h"

namespace cc::http {
namespace {

constexpr std::string_view kAllowAll = "all";

Result<std::vector<asio::ip::address>> parse_ip_list(std::string_view text) {
  std::vector<asio::ip::address> allowlist;
  for (const std::string_view item : split(text, ',')) {
    const std::string trimmed(trim(item));
    if (trimmed.empty()) continue;
    boost::system::error_code error;
    allowlist.push_back(asio::ip::make_address(trimmed, error));
    if (error) return fail(errors::PlainHttpSourceInvalid{.text = trimmed});
  }
  return allowlist;
}

}  // namespace

Result<> validate_plain_http_allowlist(std::string_view allowlist) {
  if (trim(allowlist) != kAllowAll) TRYV(parse_ip_list(allowlist));
  return {};
}

Result<> allow_plain_http(TlsContext& tls, std::string_view ip_allowlist) {
  TlsContext::Impl& impl = tls.impl();
  impl.allow_all_plain_http = trim(ip_allowlist) == kAllowAll;
  if (!impl.allow_all_plain_http) {
    TRY(impl.plain_http_allowlist, parse_ip_list(ip_allowlist));
  }
  return {};
}

bool TlsContext::Impl::allows_plain_http(const asio::ip::address& client_ip) const {
  if (allow_all_plain_http) return true;
  // A dual-stack socket reports IPv4 clients as ::ffff:10.0.0.1.
  const bool mapped = client_ip.is_v6() && client_ip.to_v6().is_v4_mapped();
  const asio::ip::address address =
      mapped ? asio::ip::make_address_v4(asio::ip::v4_mapped, client_ip.to_v6()) : client_ip;
  return std::ranges::find(plain_http_allowlist, address) != plain_http_allowlist.end();
}

}  // namespace cc::http
