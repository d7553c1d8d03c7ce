#include "net/http/server.h"

#include <utility>

#include "net/http/connection_manager.h"
#include "net/http/listener.h"

namespace cc::http {

struct Server::Impl {
  Impl(asio::io_context& context, Options options, const Router& router, ResourceUsage& usage, const Clock& clock)
      : listener(context, usage, clock),
        tasks(context.get_executor()),
        connections(context, std::move(options), router, usage, clock) {}

  Listener listener;
  TaskGroup tasks;
  ConnectionManager connections;
};

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Server::~Server() = default;

Result<std::unique_ptr<Server>> Server::listen(asio::io_context& io_context, Options options, const Router& router,
                                               ResourceUsage& usage, const Clock& clock) {
  auto impl = std::make_unique<Impl>(io_context, std::move(options), router, usage, clock);
  const Options& listen_options = impl->connections.options();
  TRYV(impl->listener.open(listen_options.host, listen_options.port, listen_options.port_setting_name));
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

std::unique_ptr<Server> Server::create_background_server(asio::io_context& io_context, Options options,
                                                         const Router& router, ResourceUsage& usage,
                                                         const Clock& clock) {
  return std::unique_ptr<Server>(
      new Server(std::make_unique<Impl>(io_context, std::move(options), router, usage, clock)));
}

std::uint16_t Server::port() const {
  return impl_->listener.port();
}

void Server::set_router(const Router& router) {
  impl_->connections.set_router(router);
}

void Server::set_background_server(BackgroundLane lane, Server& server) {
  impl_->connections.set_background_manager(lane, server.impl_->connections);
}

void Server::start() {
  ConnectionManager& connections = impl_->connections;
  if (port() != 0) {
    impl_->tasks.spawn("accept", impl_->listener.run_accept_loop([&connections](Socket socket, std::string address) {
      connections.add(std::move(socket), std::move(address));
    }));
  }
  impl_->tasks.spawn("sweep", impl_->connections.run_timeout_sweeps());
  impl_->tasks.spawn("disconnects", impl_->connections.run_disconnect_watcher());
}

void Server::disable_keep_alive() {
  impl_->connections.disable_keep_alive();
}

Task<> Server::stop(SteadyTime deadline) {
  impl_->listener.close();
  co_await impl_->connections.stop(deadline);
  impl_->tasks.cancel();
  co_await impl_->tasks.join();
}

std::size_t Server::connection_count() const {
  return impl_->connections.connection_count();
}

}  // namespace cc::http
