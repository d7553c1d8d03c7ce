#include "net/http/transport/plain_http.h"

#include <boost/asio/ip/address.hpp>

#include "base/text/text.h"
#include "net/http/errors.h"
#include "net/http/transport/tls.h"

namespace cc::http {
namespace {

constexpr std::string_view kFromEverywhere = "all";

Result<std::vector<asio::ip::address>> addresses_in(std::string_view text) {
  std::vector<asio::ip::address> all;
  for (const std::string_view each : split(text, ',')) {
    const std::string one(trim(each));
    if (one.empty()) continue;
    boost::system::error_code error;
    all.push_back(asio::ip::make_address(one, error));
    if (error) return fail(errors::PlainHttpSourceInvalid{.text = one});
  }
  return all;
}

}  // namespace

Result<> check_plain_http(std::string_view addresses) {
  if (trim(addresses) != kFromEverywhere) TRYV(addresses_in(addresses));
  return {};
}

Result<> allow_plain_http(TlsContext& tls, std::string_view addresses) {
  TlsContext::Impl& impl = tls.impl();
  impl.plain_http_from_everywhere = trim(addresses) == kFromEverywhere;
  if (!impl.plain_http_from_everywhere) {
    TRY(impl.plain_http_from, addresses_in(addresses));
  }
  return {};
}

bool TlsContext::Impl::allows_plain_http(const asio::ip::address& from) const {
  if (plain_http_from_everywhere) return true;
  // A dual-stack socket reports IPv4 clients as ::ffff:10.0.0.1.
  const bool mapped = from.is_v6() && from.to_v6().is_v4_mapped();
  const asio::ip::address address = mapped ? asio::ip::make_address_v4(asio::ip::v4_mapped, from.to_v6()) : from;
  return std::ranges::find(plain_http_from, address) != plain_http_from.end();
}

}  // namespace cc::http
