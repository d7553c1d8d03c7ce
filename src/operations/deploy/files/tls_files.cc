#include "operations/deploy/files/tls_files.h"

#include <fmt/format.h>

namespace cc::deploy {

RenderedFiles render_certificate_files(const Secrets& secrets, const Host& host, std::string_view path,
                                       std::string_view file_owner) {
  const auto found = secrets.certificates.by_host.find(host.name);
  return render_certificate_files(found == secrets.certificates.by_host.end() ? CertificateAndKey{} : found->second,
                                  path, file_owner);
}

RenderedFiles render_certificate_files(const CertificateAndKey& key_pair, std::string_view path,
                                       std::string_view file_owner) {
  return {
      {.path = fmt::format("{}.key", path),
       .content = key_pair.key_pem,
       .mode = 0600,
       .owner = std::string(file_owner),
       .is_secret = true},
      {.path = fmt::format("{}.pem", path), .content = key_pair.certificate_pem, .owner = std::string(file_owner)},
  };
}

RenderedFile render_combined_pem_file(const CertificateAndKey& key_pair, std::string_view path) {
  const std::string separator = key_pair.certificate_pem.ends_with('\n') ? "" : "\n";
  return {.path = std::string(path),
          .content = key_pair.certificate_pem + separator + key_pair.key_pem,
          .mode = 0600,
          .is_secret = true};
}

RenderedFiles render_ca_files(const Topology& topology, const Secrets& secrets, const Host&) {
  if (!topology.security.tls.enabled) return {};
  return {{.path = kInstalledCaFile, .content = secrets.certificates.ca_certificate}};
}

}  // namespace cc::deploy
