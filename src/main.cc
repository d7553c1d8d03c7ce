#include <sys/prctl.h>
#include <unistd.h>

#include <cstdlib>
#include <string>
#include <string_view>

#include "base/system/deferred_libraries.h"
#include "base/system/portable.h"
#include "cli/cli.h"
#include "net/http/transport/static_build.h"

// Options of jemalloc. By default a thread returns unused memory only after ten seconds, and only while it allocates:
// an idle node would keep all that its last import has needed. Memory that is soon used again is not returned.
// It would also use four arenas for each processor of the machine, whatever the limits of a container are, and let
// each of the node's many threads keep up to 200 blocks of each size.
extern "C" {
const char* malloc_conf =
    "background_thread:true,max_background_threads:1,dirty_decay_ms:300,narenas:4,tcache_nslots_small_max:32";
}

namespace {

// The time zones and the CA certificates of the system are preferred: they get its updates.
void prepare_portable_program(const cc::Path& directory) {
  ::prctl(PR_SET_NAME, "config-center");  // for ps and pgrep, which would show the loader
  cc::http::disable_dynamic_module_loading();
  cc::utf8_locale();
  if (::access("/usr/share/zoneinfo/Europe", R_OK) != 0) ::setenv("TZDIR", (directory / "zoneinfo").c_str(), 0);
  if (const std::string file = cc::http::find_system_ca_bundle(directory / "ca-certificates.crt"); !file.empty())
    ::setenv("SSL_CERT_FILE", file.c_str(), 0);
}

}  // namespace

int main(int argc, char** argv) {
  if (const auto directory = cc::bundled_runtime_dir()) prepare_portable_program(*directory);
  // `deploy` and script/package ask for the version to learn whether the program has all its libraries.
  if (argc == 2 && std::string_view(argv[1]) == "--version") cc::load_deferred_libraries();
  return cc::cli::run_cli(argc, argv);
}
