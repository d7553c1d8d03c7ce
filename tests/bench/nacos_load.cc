// Loads a server of Nacos' protocol by gRPC, as the real clients do: each client with a connection of its own, all in
// this process, on one thread. Works against any such server. Prints one JSON object.
//
//   nacos_load --target 127.0.0.1:9848 --operation listen [--clients 1500] [--rounds 5] [--server-pid PID]
//   nacos_load --target 127.0.0.1:9848 --operation query|publish [--clients 64] [--seconds 5]
//   and for all: [--token ACCESS_TOKEN] [--tenant ""] [--group bench] [--size 256]
//
// listen: all clients listen to one config, which is published repeatedly. After a notification, each asks which
// configs have changed, fetches the content, and listens again. "told" is the time of the notification. With
// --server-pid: also the additional resident memory of the server per client, before and after the publishes.
#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include "net/grpc/message.h"

namespace {

namespace json = boost::json;
using Clock = std::chrono::steady_clock;
using Options = std::map<std::string, std::string>;

[[noreturn]] void die(const std::string& reason) {
  std::fprintf(stderr, "nacos_load: %s\n", reason.c_str());
  std::exit(1);
}

// --- Protocol Buffers, as far as nacos_grpc_service.proto needs them ---

void append_varint(std::string& out, std::size_t number) {
  for (; number >= 128; number >>= 7u)
    out += static_cast<char>(number | 128u);
  out += static_cast<char>(number);
}
std::string encode_field(unsigned number, std::string_view bytes) {
  std::string out(1, static_cast<char>(number << 3u | 2u));
  append_varint(out, bytes.size());
  return out.append(bytes);
}
// A field of a message that contains only texts and messages; "" if it does not exist.
std::string_view find_field(std::string_view message, unsigned number) {
  while (message.size() > 1) {
    const unsigned tag = static_cast<unsigned char>(message.front());
    std::size_t size = 0, offset = 1;
    for (unsigned shift = 0; offset < message.size(); shift += 7) {
      const auto byte = static_cast<unsigned char>(message[offset++]);
      size |= std::size_t{byte & 127u} << shift;
      if (byte < 128) break;
    }
    if ((tag & 7u) != 2) return {};
    if (tag >> 3u == number) return message.substr(offset, size);
    message.remove_prefix(std::min(offset + size, message.size()));
  }
  return {};
}

// --- A client ---

struct Response {
  std::string type;
  json::value body;

  bool ok() const {
    const auto* code = body.is_object() ? body.get_object().if_contains("resultCode") : nullptr;
    return code != nullptr && *code == 200;
  }
  std::string text(std::string_view name) const {
    const auto* found = body.is_object() ? body.get_object().if_contains(name) : nullptr;
    return found != nullptr && found->is_string() ? std::string(found->get_string()) : "";
  }
};
using ResponseCallback = std::function<void(const Response&)>;

class Client {
 public:
  Client(const Options& options, int poll) : token_(options.at("token")) {
    const std::string& target = options.at("target");
    const auto colon = target.rfind(':');
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<std::uint16_t>(std::stoul(target.substr(colon + 1))));
    if (::inet_pton(AF_INET, target.substr(0, colon).c_str(), &address.sin_addr) != 1)
      die("--target needs an IPv4 address and a port");
    socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int on = 1;
    ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
      die("cannot connect to " + target);
    epoll_event event{.events = EPOLLIN, .data = {.ptr = this}};
    ::epoll_ctl(poll, EPOLL_CTL_ADD, socket_, &event);

    static nghttp2_session_callbacks* const callbacks = [] {
      nghttp2_session_callbacks* created = nullptr;
      nghttp2_session_callbacks_new(&created);
      nghttp2_session_callbacks_set_on_data_chunk_recv_callback(created, on_data);
      nghttp2_session_callbacks_set_on_stream_close_callback(created, on_close);
      return created;
    }();
    nghttp2_session_client_new(&session_, callbacks, this);
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
  }
  ~Client() {
    nghttp2_session_del(session_);
    ::close(socket_);
  }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  void call(std::string_view type, std::string_view body, ResponseCallback on_response) {
    auto call = std::make_unique<Call>();
    call->out = encode_message(type, body);
    call->on_response = std::move(on_response);
    submit("/Request/request", std::move(call));
  }
  // Messages of the server go to `on_push`.
  void open_stream(std::string_view type, std::string_view body, ResponseCallback on_push) {
    auto call = std::make_unique<Call>();
    call->out = encode_message(type, body);
    call->on_response = std::move(on_push);
    call->is_unary = false;
    stream_ = submit("/BiRequestStream/requestBiStream", std::move(call));
  }
  void send(std::string_view type, std::string_view body) {
    calls_.at(stream_)->out += encode_message(type, body);
    nghttp2_session_resume_data(session_, stream_);
    flush();
  }

  void receive() {
    static std::array<std::uint8_t, 1u << 16u> buffer;
    const ssize_t bytes_read = ::recv(socket_, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (bytes_read < 0) return;
    if (bytes_read == 0) die("the server has closed a connection");
    if (nghttp2_session_mem_recv(session_, buffer.data(), static_cast<std::size_t>(bytes_read)) != bytes_read)
      die("the server sends what is not HTTP/2");
    flush();
  }

  std::string md5;                  // of its current content
  Clock::time_point notified_at{};  // time of the notification about the last publish

 private:
  struct Call {
    std::string out;
    bool is_unary = true;
    cc::grpc::MessageReader reader;
    ResponseCallback on_response;
  };

  std::string encode_message(std::string_view type, std::string_view body) const {
    std::string metadata = encode_field(3, type);
    if (!token_.empty()) metadata += encode_field(7, encode_field(1, "accessToken") + encode_field(2, token_));
    return cc::grpc::frame_message(encode_field(2, metadata) + encode_field(3, encode_field(2, body)));
  }
  std::int32_t submit(std::string_view path, std::unique_ptr<Call> call) {
    const auto header = [](std::string_view name, std::string_view value) {
      const auto bytes = [](std::string_view text) {
        return const_cast<std::uint8_t*>(reinterpret_cast<const std::uint8_t*>(text.data()));
      };
      return nghttp2_nv{bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
    };
    const std::array headers{header(":method", "POST"), header(":scheme", "http"),
                             header(":path", path),     header(":authority", "nacos"),
                             header("te", "trailers"),  header("content-type", "application/grpc")};
    const nghttp2_data_provider data{.source = {.ptr = call.get()}, .read_callback = read_data};
    const auto id = nghttp2_submit_request(session_, nullptr, headers.data(), headers.size(), &data, nullptr);
    calls_[id] = std::move(call);
    flush();
    return id;
  }
  void flush() {
    std::string out;
    for (const std::uint8_t* bytes = nullptr;;) {
      const auto size = nghttp2_session_mem_send(session_, &bytes);
      if (size <= 0) break;
      out.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
    }
    for (std::string_view rest = out; !rest.empty();) {
      const ssize_t written = ::send(socket_, rest.data(), rest.size(), MSG_NOSIGNAL);
      if (written <= 0) die("the server has closed a connection");
      rest.remove_prefix(static_cast<std::size_t>(written));
    }
  }
  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t id, const std::uint8_t* data, std::size_t size,
                     void* client) {
    Call& call = *static_cast<Client*>(client)->calls_.at(id);
    std::string_view rest(reinterpret_cast<const char*>(data), size);
    while (!rest.empty() && call.reader.consume(rest, 100u << 20u) == cc::grpc::MessageReader::ReadStatus::complete) {
      const std::string payload = call.reader.take_message();
      const std::string_view body = find_field(find_field(payload, 3), 2);
      boost::system::error_code error;
      Response response{std::string(find_field(find_field(payload, 2), 3)), json::parse(body, error)};
      if (error) die("the server sends what is not JSON: " + std::string(body));
      call.on_response(response);
    }
    return 0;
  }
  static int on_close(nghttp2_session*, std::int32_t id, std::uint32_t error, void* client) {
    if (error != 0) die(fmt::format("the server has reset a call: {}", nghttp2_http2_strerror(error)));
    static_cast<Client*>(client)->calls_.erase(id);
    return 0;
  }
  static ssize_t read_data(nghttp2_session*, std::int32_t, std::uint8_t* to, std::size_t size, std::uint32_t* flags,
                           nghttp2_data_source* source, void*) {
    Call& call = *static_cast<Call*>(source->ptr);
    const std::size_t count = std::min(size, call.out.size());
    if (count == 0 && !call.is_unary) return NGHTTP2_ERR_DEFERRED;
    std::copy_n(call.out.begin(), count, to);
    call.out.erase(0, count);
    if (call.out.empty()) {
      std::string().swap(call.out);
      if (call.is_unary) *flags |= NGHTTP2_DATA_FLAG_EOF;
    }
    return static_cast<ssize_t>(count);
  }

  const std::string token_;
  int socket_ = -1;
  nghttp2_session* session_ = nullptr;
  std::map<std::int32_t, std::unique_ptr<Call>> calls_;
  std::int32_t stream_ = 0;
};

// --- The loads ---

class LoadGenerator {
 public:
  explicit LoadGenerator(Options options)
      : options_(std::move(options)), client_count_(std::stoul(options_.at("clients"))) {}

  // Runs until `done` returns true.
  template <class Done>
  void run(Done done) {
    std::array<epoll_event, 512> events;
    const auto deadline = Clock::now() + std::chrono::minutes(2);
    while (!done()) {
      if (Clock::now() > deadline) die("the server does not answer within two minutes");
      const int count = ::epoll_wait(poll_, events.data(), events.size(), idle_tasks_.empty() ? 10 : 0);
      for (int i = 0; i < count; ++i)
        static_cast<Client*>(events.at(static_cast<std::size_t>(i)).data.ptr)->receive();
      for (int i = 0; count == 0 && i < 64 && !idle_tasks_.empty(); ++i) {
        const auto work = std::move(idle_tasks_.back());
        idle_tasks_.pop_back();
        work();
      }
      for (auto& [due_at, work] : std::exchange(timers_, {})) {
        if (Clock::now() < due_at) {
          timers_.emplace_back(due_at, std::move(work));
        } else {
          work();
        }
      }
    }
  }
  void run_for(std::chrono::milliseconds time) {
    run([end = Clock::now() + time] { return Clock::now() >= end; });
  }

  // Connects and registers as a client of the config service.
  void add_client(std::function<void(Client&)> callback) {
    Client& client = *connections_.emplace_back(std::make_unique<Client>(options_, poll_));
    client.call("ServerCheckRequest", "{}", [this, &client, callback = std::move(callback)](const Response&) {
      client.open_stream(
          "ConnectionSetupRequest",
          R"({"clientVersion":"Nacos-Java-Client:v3.2.1","tenant":"","labels":{"source":"sdk","module":"config","taskId":"0","AppName":"bench"},"abilityTable":{}})",
          [this, &client](const Response& push) { on_push(client, push); });
      timers_.emplace_back(Clock::now() + std::chrono::milliseconds(100), [&client, callback] { callback(client); });
    });
  }

  std::string config_fields(std::string_view data_id) const {
    return fmt::format(R"("dataId":"{}","group":"{}","tenant":"{}")", data_id, options_.at("group"),
                       options_.at("tenant"));
  }
  void publish(Client& client, std::string_view data_id, std::function<void()> callback) {
    const std::string content = fmt::format("{:0>{}}", ++published_, std::stoi(options_.at("size")));
    client.call("ConfigPublishRequest",
                fmt::format(R"({{{},"content":"{}","casMd5":"","additionMap":{{"type":"text"}},"module":"config"}})",
                            config_fields(data_id), content),
                [callback = std::move(callback)](const Response& response) {
                  if (!response.ok()) die("a publish is refused: " + json::serialize(response.body));
                  callback();
                });
  }
  void query(Client& client, std::string_view data_id, ResponseCallback callback) {
    client.call("ConfigQueryRequest", fmt::format(R"({{{},"module":"config"}})", config_fields(data_id)),
                std::move(callback));
  }

  // Like real clients: sends the MD5 of its content, and fetches the new one if it differs.
  void listen(Client& client, std::function<void()> callback) {
    client.call("ConfigBatchListenRequest",
                fmt::format(R"({{"listen":true,"configListenContexts":[{{{},"md5":"{}"}}],"module":"config"}})",
                            config_fields("listened"), client.md5),
                [this, &client, callback = std::move(callback)](const Response& response) {
                  if (!response.ok()) die("a client may not listen: " + json::serialize(response.body));
                  if (response.body.at("changedConfigs").as_array().empty()) return callback();
                  query(client, "listened", [this, &client, callback](const Response& text) {
                    if (!text.ok()) die("a client may not read: " + json::serialize(text.body));
                    client.md5 = text.text("md5");
                    listen(client, callback);
                  });
                });
  }
  void on_push(Client& client, const Response& push) {
    if (push.type != "ConfigChangeNotifyRequest") return;
    if (client.notified_at < round_started_at_) {
      client.notified_at = Clock::now();
      notified_.push_back(client.notified_at - round_started_at_);
    }
    idle_tasks_.emplace_back([this, &client, id = push.text("requestId")] {
      client.send("ConfigChangeNotifyResponse",
                  fmt::format(R"({{"resultCode":200,"errorCode":0,"requestId":"{}","success":true}})", id));
      listen(client, [] {});
    });
  }

  std::size_t resident_memory() const {  // bytes, of the server
    std::ifstream status("/proc/" + options_.at("server-pid") + "/status");
    for (std::string word; status >> word;) {
      std::size_t kilobytes = 0;
      if (word == "RssAnon:" && status >> kilobytes) return kilobytes * 1024;
    }
    return 0;
  }

  void measure_listeners() {
    bool ready = false;
    add_client([&](Client& publisher) { publish(publisher, "listened", [&] { ready = true; }); });
    run([&] { return ready; });
    Client& publisher = *connections_.front();
    run_for(std::chrono::seconds(1));
    const std::size_t before = resident_memory();
    std::size_t started = 0, listening = 0;
    run([&] {
      for (; started < client_count_ && started - listening < 64; ++started)
        add_client([&](Client& client) { listen(client, [&] { ++listening; }); });
      return listening == client_count_;
    });
    run_for(std::chrono::seconds(1));
    const std::size_t after = resident_memory();

    std::vector<double> first, last, fetched;
    const auto since = [&](Clock::time_point time) {
      return std::chrono::duration<double, std::milli>(time - round_started_at_).count();
    };
    for (int round = std::stoi(options_.at("rounds")); round > 0; --round) {
      notified_.clear();
      round_started_at_ = Clock::now();
      std::string md5;
      publish(publisher, "listened",
              [&] { query(publisher, "listened", [&](const Response& response) { md5 = response.text("md5"); }); });
      run([&] {
        return notified_.size() == client_count_ && !md5.empty() &&
               std::all_of(connections_.begin() + 1, connections_.end(),
                           [&](const auto& client) { return client->md5 == md5; });
      });
      fetched.push_back(since(Clock::now()));
      first.push_back(std::chrono::duration<double, std::milli>(notified_.front()).count());
      last.push_back(std::chrono::duration<double, std::milli>(notified_.back()).count());
      run_for(std::chrono::milliseconds(500));
    }
    run_for(std::chrono::seconds(5));  // The last calls end, and the allocator returns their memory.
    const auto per_client = [&](std::size_t bytes) {
      return bytes > before ? static_cast<double>(bytes - before) / static_cast<double>(client_count_) : 0;
    };
    std::puts(json::serialize(json::object{{"operation", "listen"},
                                           {"clients", client_count_},
                                           {"bytes_each", per_client(after)},
                                           {"bytes_each_after_publishes", per_client(resident_memory())},
                                           {"first_told_ms", json::value_from(first)},
                                           {"last_told_ms", json::value_from(last)},
                                           {"all_fetched_ms", json::value_from(fetched)}})
                  .c_str());
  }

  void measure_rate(bool publishes) {
    std::size_t ready = 0, done = 0, running = client_count_;
    for (std::size_t i = 0; i < client_count_; ++i)
      add_client([&, i](Client& client) { publish(client, fmt::format("client-{}", i), [&] { ++ready; }); });
    run([&] { return ready == client_count_; });
    const auto started_at = Clock::now(), end = started_at + std::chrono::seconds(std::stoi(options_.at("seconds")));
    std::vector<std::function<void()>> next(client_count_);
    for (std::size_t i = 0; i < client_count_; ++i) {
      next[i] = [&, i, name = fmt::format("client-{}", i)] {
        const auto again = [&, i] {
          ++done;
          Clock::now() < end ? next[i]() : void(--running);
        };
        if (publishes) return publish(*connections_[i], name, again);
        query(*connections_[i], name, [again](const Response& response) {
          if (!response.ok()) die("a client may not read: " + json::serialize(response.body));
          again();
        });
      };
      next[i]();
    }
    run([&] { return running == 0; });
    const double seconds = std::chrono::duration<double>(Clock::now() - started_at).count();
    std::puts(json::serialize(json::object{{"operation", options_.at("operation")},
                                           {"clients", client_count_},
                                           {"per_second", static_cast<double>(done) / seconds}})
                  .c_str());
  }

 private:
  const Options options_;
  const std::size_t client_count_;
  const int poll_ = ::epoll_create1(EPOLL_CLOEXEC);
  std::vector<std::unique_ptr<Client>> connections_;
  std::vector<std::pair<Clock::time_point, std::function<void()>>> timers_;
  // Runs while there is nothing to receive. Real clients run on other machines, so they would not be delayed by this
  // work.
  std::vector<std::function<void()>> idle_tasks_;
  std::vector<Clock::duration> notified_;
  Clock::time_point round_started_at_ = Clock::time_point::min();
  std::size_t published_ = static_cast<std::size_t>(Clock::now().time_since_epoch().count());
};

}  // namespace

int main(int argc, char** argv) {
  Options options{
      {"target", "127.0.0.1:9848"}, {"operation", "listen"}, {"clients", ""}, {"rounds", "5"},    {"seconds", "5"},
      {"server-pid", "0"},          {"token", ""},           {"tenant", ""},  {"group", "bench"}, {"size", "256"}};
  for (int i = 1; i + 1 < argc; i += 2) {
    const std::string name = argv[i];
    if (!name.starts_with("--") || !options.contains(name.substr(2))) die("there is no option " + name);
    options[name.substr(2)] = argv[i + 1];
  }
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  const std::string& operation = options["operation"];
  if (options["clients"].empty()) options["clients"] = operation == "listen" ? "1500" : "64";
  LoadGenerator load(options);
  if (operation == "listen") {
    load.measure_listeners();
  } else if (operation == "query" || operation == "publish") {
    load.measure_rate(operation == "publish");
  } else {
    die("there is no operation " + operation);
  }
  std::fflush(stdout);
  std::_Exit(0);  // without closing each connection
}
