// `access` compares URLs and distinguished names as a node does, which uses the parsers of libcurl and libldap. Their
// network code needs libraries that have no static form, so this file keeps that code out of the client.
#include <array>
#include <cstddef>
#include <cstdlib>
#include <string>
#include <string_view>

#include "base/text/text.h"
#include "net/curl/client.h"
#include "net/curl/errors.h"

namespace cc::curl {

// Unlike libcurl, this does not rewrite unusual spellings of a host or a port, such as 0x7f.1 or :0443.
Result<UrlOrigin> parse_url_origin(const std::string& text) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!equals_ignore_case(std::string_view(text).substr(0, scheme.size()), scheme)) continue;
    std::string authority = text.substr(scheme.size(), text.find_first_of("/?#", scheme.size()) - scheme.size());
    if (const std::size_t at = authority.rfind('@'); at != std::string::npos) authority.erase(0, at + 1);
    if (authority.ends_with(':')) authority.pop_back();
    const std::string host = authority.starts_with('[') ? authority.substr(1, authority.find(']') - 1)
                                                        : authority.substr(0, authority.find(':'));
    if (!host.empty()) return UrlOrigin{.host = host, .origin = std::string(scheme) + authority};
  }
  return fail(errors::RemoteUrlInvalid{});
}

}  // namespace cc::curl

// The parser of names comes from libldap.a. These are its only references to the rest of that library.
extern "C" {

// The parser reads only the level of debugging from it, and so never logs.
alignas(std::max_align_t) extern const std::array<char, 4096> ldap_int_global_options{};

int ldap_log_printf(void* /*connection*/, int /*level*/, const char* /*format*/, ...) {
  return 0;
}

const char* ldap_err2string(int /*code*/) {
  return "";
}

// These two serve only search results and other formats of names, which the client does not have.
void* ldap_alloc_ber_with_options(void* /*connection*/) {
  std::abort();
}

int ldif_is_not_printable(const char* /*text*/, std::size_t /*length*/) {
  std::abort();
}
}
