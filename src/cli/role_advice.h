// The server names the role that one request lacks. Many commands read something before they write, and the role for
// that read would not get the user any further.
#pragma once

#include "base/error.h"

namespace CLI {
class App;
}

namespace cc::cli {

// If `error` advises a role that is not enough for the parsed command, returns it with the action and the role that the
// command needs.
Error with_role_for_command(Error error, const CLI::App& command);

}  // namespace cc::cli
