// config-center-client: the command line without the commands for servers, as one static file for laptops and runners.
#include "cli/cli.h"
#include "net/http/transport/static_build.h"

int main(int argc, char** argv) {
  cc::http::disable_dynamic_module_loading();
  return cc::cli::run_client_cli(argc, argv);
}
