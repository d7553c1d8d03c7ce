// The server's errors also go to the console and to programs, so they mention no options. The command line adds its
// own.
#pragma once

#include "base/error.h"

namespace cc::cli {

// Adds the options that get past this error, chosen by its reason and by the reasons of its advice.
Error with_cli_flag_hint(Error error);

}  // namespace cc::cli
