#include "contract/cluster/health.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/session.h"

namespace cc::cli {
namespace {

struct Asked {
  bool ready = false, for_writes = false;
  http::ClientRequest request() const {
    if (for_writes) return client::request_of(contract::kIsReady, {"writes"});
    return ready ? client::request_of(contract::kIsReady, {}) : client::request_of(contract::kIsAlive, {});
  }
};

// Requires no login, for Docker's HEALTHCHECK, load balancers and scripts.
Result<int> health(Session& session, const Asked& asked) {
  TRY(const http::ClientResponse answer, session.send_as("", asked.request()));
  if (answer.status != 200 && answer.status != 503) return fail(session.error_of_answer(answer));
  const bool well = answer.status == 200;
  const std::string said(trim(answer.body));
  TRYV(session.print({{"healthy", well}, {"message", said}}, [&] { return said + "\n"; }));
  return well ? 0 : 1;
}

}  // namespace

void add_health(CLI::App& root, Session& session) {
  CLI::App* command = add_command(root, "health", "Check whether a server is alive or ready; needs no login");
  auto asked = std::make_shared<Asked>();
  command->add_flag("--ready", asked->ready,
                    "Check whether it serves reads, which it does not while it starts or stops");
  command->add_flag("--for-writes", asked->for_writes, "Also check whether changes are possible");
  command->footer(examples({"config-center health", "config-center health --ready --server http://10.0.0.2:8848",
                            "config-center health --for-writes -o json"}));
  on_run(*command, session, std::function<Result<int>()>([&session, asked] { return health(session, *asked); }));
}

}  // namespace cc::cli
