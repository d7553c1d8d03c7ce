#include "operations/deploy/files/tls_files.h"

#include <fmt/format.h>

namespace cc::deploy {

RenderedFiles render_certificate_files(const Secrets& secrets, const Host& host, std::string_view path,
                                std::string_view owner) {
  const auto found = secrets.certificates.hosts.find(host.name);
  return render_certificate_files(found == secrets.certificates.hosts.end() ? CertificateAndKey{} : found->second, path, owner);
}

RenderedFiles render_certificate_files(const CertificateAndKey& pair, std::string_view path, std::string_view owner) {
  return {
      {.path = fmt::format("{}.key", path),
       .content = pair.key,
       .mode = 0600,
       .owner = std::string(owner),
       .secret = true},
      {.path = fmt::format("{}.pem", path), .content = pair.certificate, .owner = std::string(owner)},
  };
}

RenderedFile render_combined_pem_file(const CertificateAndKey& pair, std::string_view path) {
  const std::string separator = pair.certificate.ends_with('\n') ? "" : "\n";
  return {.path = std::string(path), .content = pair.certificate + separator + pair.key, .mode = 0600, .secret = true};
}

RenderedFiles render_ca_files(const Topology& topology, const Secrets& secrets, const Host&) {
  if (!topology.security.tls.enabled) return {};
  return {{.path = kInstalledCaFile, .content = secrets.certificates.ca_certificate}};
}

}  // namespace cc::run_deploy_apply
