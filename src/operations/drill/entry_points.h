// A client of a drill, with a connection to each entry point.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "net/http/client/client.h"

namespace cc::drill {

// Not thread-safe, except interrupt().
class EntryPoints {
 public:
  // `token`: empty: not logged in.
  static Result<EntryPoints> open(const std::vector<std::string>& urls, const std::string& ca_file,
                                  const std::string& token);

  // Each request starts at the next entry point, so all are used. Only if it gets no response, it is sent to the
  // others, as by a client with several addresses. A status of 400 or more is an error.
  Result<http::ClientResponse> send(const http::ClientRequest& request);
  // An error unless each entry point responds with a status below 400.
  Result<> send_to_each(const http::ClientRequest& request);
  void interrupt();

 private:
  std::vector<http::Client> clients_;
  std::size_t next_ = 0;
};

}  // namespace cc::drill
