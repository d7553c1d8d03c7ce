// Keeps a node in production from sending credentials to other machines in clear text by accident.
#pragma once

#include <string>

#include "base/result.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Returns true for "localhost" and loopback addresses. Resolves no names.
bool is_loopback_host(const std::string& host);

// Makes verify-full the default of database.sslmode for a database on another machine, in production or if there is a
// CA to verify it with, unless the network is trusted.
void derive_database_sslmode(Settings& settings);

// Returns true if this node in production is or admits an observer, and nothing keeps that observer from posing as a
// voter: there are no certificates between the nodes, and the network is not trusted.
bool has_unverified_observers(const Settings& settings);

// In production, unless security.trusted_network is set, fails with invalid_argument if HTTP or PostgreSQL could reach
// other machines without TLS, or if this is a new observer without a certificate. An observer that has data is not
// rejected, so that an upgrade does not lock it out.
Result<> check_network_protection(const Settings& settings);

}  // namespace cc::node
