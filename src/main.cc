#include "cli/cli.h"

// Options of jemalloc. By default a thread returns unused memory only after ten seconds, and only while it allocates:
// an idle node would keep all that its last import has needed. Memory that is soon used again is not returned.
extern "C" {
const char* malloc_conf = "background_thread:true,max_background_threads:1,dirty_decay_ms:300";
}

int main(int argc, char** argv) {
  return cc::cli::run(argc, argv);
}
