#include "operations/drill/entry_points.h"

#include <chrono>
#include <utility>

namespace cc::drill {
namespace {

Result<http::ClientResponse> unless_refused(Result<http::ClientResponse> response) {
  if (response && response->status >= 400) return fail(http::error_of(*response));
  return response;
}

}  // namespace

Result<EntryPoints> EntryPoints::open(const std::vector<std::string>& urls, const std::string& ca_file,
                                      const std::string& token) {
  EntryPoints made;
  for (const std::string& url : urls) {
    TRY(http::Client client,
        http::Client::make({.url = url, .bearer = token, .ca_file = ca_file, .timeout = std::chrono::seconds(10)}));
    made.clients_.push_back(std::move(client));
  }
  return made;
}

Result<http::ClientResponse> EntryPoints::send(const http::ClientRequest& request) {
  const std::size_t first = next_++;
  Result<http::ClientResponse> response;
  for (std::size_t tried = 0; tried < clients_.size(); ++tried) {
    response = clients_[(first + tried) % clients_.size()].send(request);
    if (response) break;
  }
  return unless_refused(std::move(response));
}

Result<> EntryPoints::send_to_each(const http::ClientRequest& request) {
  for (http::Client& client : clients_)
    TRYV(unless_refused(client.send(request)));
  return {};
}

void EntryPoints::interrupt() {
  for (http::Client& client : clients_)
    client.interrupt();
}

}  // namespace cc::drill
