#include "net/grpc/server.h"

#include <utility>

#include "net/grpc/connection_manager.h"
#include "net/http/listener.h"

namespace cc::grpc {

struct Server::Impl {
  Impl(asio::io_context& context, Options options, http::ResourceUsage& usage, const Clock& clock)
      : listener(context, usage, clock),
        tasks(context.get_executor()),
        connections(context, std::move(options), usage, clock) {}

  http::Listener listener;
  TaskGroup tasks;
  ConnectionManager connections;
};

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Server::~Server() = default;

Result<std::unique_ptr<Server>> Server::listen(asio::io_context& context, Options options, http::ResourceUsage& usage,
                                               const Clock& clock) {
  auto impl = std::make_unique<Impl>(context, std::move(options), usage, clock);
  const Options& listen_options = impl->connections.options();
  TRYV(impl->listener.open(listen_options.host, listen_options.port, listen_options.port_setting_name));
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

std::uint16_t Server::port() const {
  return impl_->listener.port();
}

void Server::start() {
  ConnectionManager& connections = impl_->connections;
  impl_->tasks.spawn("accept",
                     impl_->listener.run_accept_loop([&connections](http::Socket socket, std::string address) {
                       connections.add(std::move(socket), std::move(address));
                     }));
  impl_->tasks.spawn("sweep", connections.run_timeout_sweeps());
}

void Server::stop_accepting() {
  impl_->listener.close();
}

Task<> Server::stop(SteadyTime deadline) {
  stop_accepting();
  co_await impl_->connections.stop(deadline);
  impl_->tasks.cancel();
  co_await impl_->tasks.join();
}

std::size_t Server::connection_count() const {
  return impl_->connections.connection_count();
}

}  // namespace cc::grpc
