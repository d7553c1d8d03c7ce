// Input of an HTTP client: the first byte determines how the others are divided. The server must answer or close the
// connection, with the same complete responses for any division.
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "base/text/text.h"
#include "cost_limit.h"
#include "net/http/connection_manager.h"
#include "net/http/message/etag.h"
#include "net/http/router.h"
#include "require.h"

namespace {

using namespace cc::http;
namespace asio = cc::asio;
using cc::fuzz::require;

cc::Task<Response> echo(Request& request) {
  std::string out(to_string(request.method));
  const auto add = [&out](std::string_view text) { out.append("|").append(text); };
  const auto add_text = [&add](std::string_view text) {
    require(cc::find_invalid_utf8(text) == std::string_view::npos, "handlers see UTF-8 only");
    add(text);
  };
  for (const std::string& capture : request.path_params)
    add_text(capture);
  add_text(request.path());
  add_text(request.query_param("a").value_or("none"));
  add_text(request.find_unknown_query_param({"a", "b"}).value_or("none"));
  if (const auto etags = parse_etags(request.header("If-None-Match"))) {
    for (const auto& tag : etags->tags)
      add(tag.opaque_tag);
  }
  add(request.header("Authorization"));
  require(request.path().size() <= request.target.size(), "the path is part of the target");
  require(request.body.size() <= 4096, "no handler sees a body over the limit");
  require(request.request_id.size() >= 1 && request.request_id.size() <= 64, "each request has an id");
  add(request.body);
  Response response = Response::text(200, std::move(out));
  response.add_header("X-Echo", request.header("X-Echo"));
  co_return response;
}

const Router& router() {
  static const Router routes = [] {
    Router result;
    result.add(Method::get, "/hello", echo);
    result.add(Method::put, "/hello", echo);
    result.add(Method::post, "/v1/{x}", echo);
    result.add(Method::get, "/v1/configs/{env}/{app}/{cluster}/{name...}", echo);
    result.add(Method::put, "/v1/configs/{env}/{app}/{cluster}/{name...}", echo);
    return result;
  }();
  return routes;
}

void read_responses(int socket, std::string& out) {
  char buffer[65536];
  for (ssize_t bytes_read = 0; (bytes_read = ::recv(socket, buffer, sizeof buffer, MSG_DONTWAIT)) > 0;)
    out.append(buffer, static_cast<std::size_t>(bytes_read));
}

// One line per response.
std::string summarize_responses(std::string_view responses) {
  std::string out;
  while (!responses.empty()) {
    require(responses.starts_with("HTTP/1.1 "), "an answer begins with its status line");
    const auto end = responses.find("\r\n\r\n");
    require(end != std::string_view::npos, "an answer has a whole head");
    const std::string_view head = responses.substr(0, end + 2);
    responses.remove_prefix(end + 4);
    const std::string_view status = head.substr(9, 3);
    if (status == "100") continue;
    require(head.contains("\r\nX-Request-Id: ") && head.contains("\r\nDate: "), "an answer is named and dated");
    out.append(status).append("\n");
    const auto length = head.find("\r\nContent-Length: ");
    if (length == std::string_view::npos) {
      require(status == "204", "an answer says how long it is");
      continue;
    }
    // The response to HEAD has a length but no body. The next response follows immediately.
    const auto size = std::stoul(std::string(head.substr(length + 18)));
    if (responses.size() >= size && !responses.starts_with("HTTP/1.1 ")) responses.remove_prefix(size);
  }
  return out;
}

std::string round_trip(std::string_view bytes, std::size_t chunk_size) {
  static asio::io_context io{1};
  const cc::SystemClock clock;
  ResourceUsage usage;
  Server::Options options;
  options.limits.max_header_bytes = 1024;
  options.limits.max_body_bytes = 4096;
  std::string out;
  options.on_response = [&out](std::string_view route, Method method, unsigned status,
                               std::optional<std::chrono::nanoseconds>) {
    out.append(to_string(method)).append(" ").append(route).append(" ").append(std::to_string(status)).append("\n");
  };
  int sockets[2];
  require(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets) == 0, "there are sockets");
  std::string responses;
  {
    ConnectionManager connections(io, options, router(), usage, clock);
    Socket served(io);
    served.assign(asio::ip::tcp::v4(), sockets[0]);
    connections.add(std::move(served), "127.0.0.1");
    const auto pump = [&] {
      io.restart();
      io.poll();
      read_responses(sockets[1], responses);
    };
    pump();
    while (!bytes.empty() && connections.connection_count() == 1) {
      const std::string_view chunk = bytes.substr(0, chunk_size);
      const ssize_t written = ::send(sockets[1], chunk.data(), chunk.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (written > 0) bytes.remove_prefix(static_cast<std::size_t>(written));
      pump();
    }
    ::shutdown(sockets[1], SHUT_WR);
    for (int turns = 0; connections.connection_count() == 1 && turns < 1000; ++turns)
      pump();
    require(connections.connection_count() == 0, "the connection ends when the client stops sending");
    pump();
  }
  ::close(sockets[1]);
  require(usage.connection_count == 0, "connections are counted down");
  return out + summarize_responses(responses);
}

bool contains_expect(std::string_view bytes) {
  std::string lower(bytes);
  std::ranges::transform(lower, lower.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return lower.contains("expect");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::size_t chunk_size = 1 + data[0] % 64;
  const std::string whole = round_trip(bytes, bytes.size() + 1);
  const std::string chunked = round_trip(bytes, std::max(chunk_size, bytes.size() / 256));
  // A client that waits for "100 Continue" gets it or is refused, depending on the bytes after its header.
  require(contains_expect(bytes) || whole == chunked, "pieces make no difference:\n" + whole + "---\n" + chunked);
  return 0;
}
