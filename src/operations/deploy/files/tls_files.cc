#include "operations/deploy/files/tls_files.h"

#include <fmt/format.h>

namespace cc::deploy {

RenderedFiles certificate_files(const Secrets& secrets, const Host& host, std::string_view path,
                                std::string_view owner) {
  const auto found = secrets.certificates.hosts.find(host.name);
  return certificate_files(found == secrets.certificates.hosts.end() ? KeyPair{} : found->second, path, owner);
}

RenderedFiles certificate_files(const KeyPair& pair, std::string_view path, std::string_view owner) {
  return {
      {.path = fmt::format("{}.key", path),
       .content = pair.key,
       .mode = 0600,
       .owner = std::string(owner),
       .secret = true},
      {.path = fmt::format("{}.pem", path), .content = pair.certificate, .owner = std::string(owner)},
  };
}

RenderedFile joined_certificate_file(const KeyPair& pair, std::string_view path) {
  const std::string between = pair.certificate.ends_with('\n') ? "" : "\n";
  return {.path = std::string(path), .content = pair.certificate + between + pair.key, .mode = 0600, .secret = true};
}

RenderedFiles authority_files(const Topology& topology, const Secrets& secrets, const Host&) {
  if (!topology.security.tls.enabled) return {};
  return {{.path = kInstalledCaFile, .content = secrets.certificates.authority}};
}

}  // namespace cc::deploy
