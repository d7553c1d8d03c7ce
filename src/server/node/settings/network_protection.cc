#include "server/node/settings/network_protection.h"

#include <algorithm>
#include <filesystem>
#include <string_view>

#include <boost/asio/ip/address.hpp>

#include "base/system/host_port.h"
#include "base/text/text.h"
#include "server/node/settings/errors.h"

namespace cc::node {
namespace {

bool must_protect_network(const Settings& settings) {
  return settings.is_production() && !settings.security.trusted_network;
}

// `endpoint` is a host with or without a port, or the directory of a Unix socket.
bool is_local_endpoint(std::string_view endpoint) {
  endpoint = trim(endpoint);
  if (endpoint.starts_with('/') || is_loopback_host(std::string(endpoint))) return true;
  const auto parsed = parse_host_and_port(endpoint);
  return parsed && is_loopback_host(parsed->host);
}

bool has_remote_database(const Settings& settings) {
  return !settings.database.host.empty() && !std::ranges::all_of(split(settings.database.host, ','), is_local_endpoint);
}

Result<> check_database_protection(const Settings& settings) {
  if (!has_remote_database(settings)) return {};
  const std::string& mode = settings.database.sslmode;
  if (mode == "disable" || mode == "allow" || mode == "prefer") return fail(errors::DatabaseInClearText{.mode = mode});
  // Whoever sets the mode may rely on the CA file that libpq finds by itself.
  if (settings.origin_by_setting.at("database.sslmode") == "default" && settings.database.root_certificate.empty())
    return fail(errors::DatabaseNeedsRootCertificate{});
  return {};
}

}  // namespace

bool is_loopback_host(const std::string& host) {
  boost::system::error_code parse_error;
  const auto address = boost::asio::ip::make_address(host, parse_error);
  return parse_error ? host == "localhost" : address.is_loopback();
}

void derive_database_sslmode(Settings& settings) {
  if (settings.origin_by_setting.at("database.sslmode") == "default" && !settings.security.trusted_network &&
      (settings.is_production() || !settings.database.root_certificate.empty()) && has_remote_database(settings))
    settings.database.sslmode = "verify-full";
}

bool has_unverified_observers(const Settings& settings) {
  const auto& raft = settings.raft;
  return must_protect_network(settings) && raft.tls_certificate_file.empty() && !is_local_endpoint(raft.address) &&
         (settings.is_observer() || !raft.admit_observers.empty() || !raft.observer_environments.empty());
}

Result<> check_network_protection(const Settings& settings) {
  if (!must_protect_network(settings)) return {};
  const auto& server = settings.server;
  if (server.tls_certificate_file.empty() && !server.tls_ends_at_proxy && !is_loopback_host(server.host))
    return fail(errors::PlainHttpInProduction{.host = server.host});
  TRYV(check_database_protection(settings));
  std::error_code error;
  if (settings.is_observer() && has_unverified_observers(settings) &&
      !std::filesystem::exists(settings.state_file(), error))
    return fail(errors::ObserverNeedsCertificate{});
  return {};
}

}  // namespace cc::node
