// Certificates on the hosts: the CA certificate, which all users may read, and for each program a copy of the host's
// certificate, which only the program's user can read.
#pragma once

#include <string>
#include <string_view>

#include "operations/deploy/files/rendered_files.h"

namespace cc::deploy {

// Returns the files `path`.pem and `path`.key.
RenderedFiles render_certificate_files(const Secrets& secrets, const Host& host, std::string_view path,
                                       std::string_view file_owner);
RenderedFiles render_certificate_files(const CertificateAndKey& key_pair, std::string_view path,
                                       std::string_view file_owner);

// Puts the certificate and key in one file, as HAProxy requires.
RenderedFile render_combined_pem_file(const CertificateAndKey& key_pair, std::string_view path);

// The CA certificate, at kInstalledCaFile.
RenderedFiles render_ca_files(const Topology& topology, const Secrets& secrets, const Host& host);

}  // namespace cc::deploy
