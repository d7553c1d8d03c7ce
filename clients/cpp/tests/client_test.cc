// What is particular to C++. tests/conformance tests the protocol.
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <map>
#include <optional>
#include <set>
#include <thread>

#include <config_center/client.h>
#include <gtest/gtest.h>

#if defined(CONFIG_CENTER_ANNOTATION) || defined(CONFIG_CENTER_GUARDED_BY)
#error "client.h leaks its annotation macros. End it by including annotations_undef.h."
#endif

namespace shop {

struct Pool {
  int size = 1;
  std::string password;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Pool, size, password)

struct Shop {
  std::string greeting = "hello";
  Pool pool;
  std::vector<Pool> replicas;
  std::map<std::string, std::string> texts;
  std::set<std::uint16_t> ports;
  std::uint64_t limit = 0;
  float ratio = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Shop, greeting, pool, replicas, texts, ports, limit, ratio)

// Has required keys, parses a value, and lacks to_json.
struct Custom {
  int size = 0;
  std::string rules;
};
void from_json(const nlohmann::json& json, Custom& custom) {
  json.at("size").get_to(custom.size);
  custom.rules = nlohmann::json::parse(json.at("rules").get<std::string>()).dump();
}

// Does not write its password.
struct Login {
  std::string user, password;
};
void from_json(const nlohmann::json& json, Login& login) {
  login = {json.value("user", ""), json.value("password", "")};
}
void to_json(nlohmann::json& json, const Login& login) {
  json = {{"user", login.user}};
}

// Keeps JSON that it does not write.
template <bool kIsRequired>
struct Plugin {
  nlohmann::json settings;
};
template <bool kIsRequired>
void from_json(const nlohmann::json& json, Plugin<kIsRequired>& plugin) {
  if (kIsRequired || json.contains("mail")) plugin.settings = json.at("mail");
}
template <bool kIsRequired>
void to_json(nlohmann::json& json, const Plugin<kIsRequired>&) {
  json = nlohmann::json::object();
}

}  // namespace shop

namespace config_center {
namespace {

using shop::Shop;
using Strings = std::vector<std::string>;

// `others` are further members of the snapshot.
template <class T = Shop>
T decode(const std::string& values, const std::string& others = R"("revision":1)") {
  return detail::Decoder<T>("{" + others + ",\"values\":" + values + "}").decode();
}

template <class Function>
std::string thrown_message(Function function) {
  try {
    function();
  } catch (const std::exception& error) {
    return error.what();
  }
  return "no failure";
}

template <class T = Shop>
std::string refusal_reason(const std::string& values) {
  return thrown_message([&] { decode<T>(values); });
}

TEST(Decoding, MissingKeysAndNullGetDefaults) {
  const Shop shop = decode(R"({"greeting":null,"pool":null,"replicas":[{"size":null}],"unknown":[1,null]})");
  EXPECT_EQ(shop.greeting, "hello");
  EXPECT_EQ(shop.pool.size, 1);
  EXPECT_EQ(shop.replicas.at(0).size, 1);
}

TEST(Decoding, TextTakesNumbersAndBooleansAsTheyAreWritten) {
  const Shop shop = decode(R"({"greeting":1.1,"pool":{"size":8,"password":1234},
    "replicas":[{"password":true},{"password":true}],"texts":{"a/~":420}})",
                           R"("literals":{"/greeting":"1.10","/replicas/1/password":"True","/texts/a~1~0":"0644"})");
  EXPECT_EQ(shop.greeting, "1.10");
  EXPECT_EQ(shop.pool.size, 8);
  EXPECT_EQ(shop.pool.password, "1234");
  EXPECT_EQ(shop.replicas.at(0).password, "true");
  EXPECT_EQ(shop.replicas.at(1).password, "True");
  EXPECT_EQ(shop.texts.at("a/~"), "0644");
}

TEST(Decoding, UntypedKeysFindTheirMembersAndAreConverted) {
  const Shop shop = decode(R"({"GREETING":0.1,"POOL":{"SIZE":"08"},"PORTS":"80, 443","RATIO":".50",
    "REPLICAS":"[{\"Password\":1.10}]","texts":{"GREETING":"a"}})",
                           R"("formats":{"":"env"},"literals":{"/GREETING":"0.1"})");
  EXPECT_EQ(shop.greeting, "0.1");
  EXPECT_EQ(shop.pool.size, 8);
  EXPECT_EQ(shop.ports, (std::set<std::uint16_t>{80, 443}));
  EXPECT_EQ(shop.ratio, 0.5);
  EXPECT_EQ(shop.replicas.at(0).password, "1.10");
  EXPECT_EQ(shop.texts.at("GREETING"), "a");
}

TEST(Decoding, UntypedKeyFindsARequiredMemberWithoutToJson) {
  EXPECT_EQ(
      decode<shop::Custom>(R"({"SIZE":"08","RULES":1})", R"("formats":{"":"yaml","/SIZE":"env","/RULES":"env"})").size,
      8);
}

TEST(Decoding, UnusedKeysAreLoggedOnceWithoutTheirValues) {
  Strings logged;
  Options<Shop> options;
  options.logger = [&](Level, const std::string& message) { logged.push_back(message); };
  Fake<Shop> fake({{"color", "secret"}, {"texts", {{"a", "b"}}}}, options);
  fake.set(nlohmann::json::parse(R"({"color":1,"texts":{},"Greeting":"a","replicas":[{"szie":1},{"szie":2}]})"));
  const std::string start = "No member takes these keys; check their spelling: ";
  EXPECT_EQ(logged, (Strings{start + "color", start + "Greeting, replicas[].szie"}));
}

TEST(Decoding, KeyThatOnlyFromJsonKnowsIsNotUnused) {
  detail::Decoder<shop::Login> decoder(R"({"values":{"user":"a","password":"b","color":"c"}})");
  EXPECT_EQ(decoder.decode().password, "b");
  EXPECT_EQ(decoder.key_usage().unused, std::set<std::string>{"color"});
}

TEST(Decoding, UnusedAndLostKeysAreNamedAsTheyAreWritten) {
  detail::Decoder<Shop> first(R"({"values":{"POOL":{"SIZE":2},"replicas":[{"note":1}]},"formats":{"":"env"}})");
  detail::Decoder<Shop> next(R"({"values":{"POOL":{"SZIE":2},"replicas":[{"note":1}]},"formats":{"":"env"}})");
  first.decode();
  next.decode();
  EXPECT_EQ(first.key_usage().unused, std::set<std::string>{"replicas[0].note"});
  EXPECT_EQ(detail::find_misspelling(first.key_usage(), next.key_usage()),
            "POOL.SIZE is gone, and no field takes the new key POOL.SZIE");
}

TEST(Decoding, ItemsOfAListAreComparedByPositionAndCanBeRemoved) {
  const auto change_to = [](const std::string& values) {
    Fake<Shop> fake(nlohmann::json::parse(R"({"replicas":[{"size":2},{"note":1}],"texts":{"a":"b"}})"));
    return thrown_message([&] { fake.set(nlohmann::json::parse(values)); });
  };
  EXPECT_EQ(change_to(R"({"replicas":[{"szie":2}],"texts":{}})"),
            "replicas[0].size is gone, and no field takes the new key replicas[0].szie");
  EXPECT_EQ(change_to(R"({"replicas":[{"note":1}],"texts":{}})"), "no failure");
  EXPECT_EQ(change_to(R"({"replicas":[],"texts":{},"other":1})"), "no failure");
}

static_assert(detail::kRevealsMembers<Shop> && !detail::kRevealsMembers<shop::Custom>);
static_assert(!detail::kRevealsMembers<nlohmann::json> && !detail::kRevealsMembers<std::map<std::string, int>>);

TEST(Decoding, ReasonNamesTheKeyButNoValue) {
  EXPECT_EQ(refusal_reason(R"({"greeting":"a","pool":{"size":"secret"}})"),
            "pool.size: type must be number, but is string");
  EXPECT_EQ(refusal_reason(R"({"pool":"secret"})"), "pool: type must be object, but is string");
  EXPECT_EQ(refusal_reason(R"({"replicas":[{},{"password":[]}]})"),
            "replicas.1.password: type must be string, but is array");
  EXPECT_EQ(refusal_reason(R"({"ports":[1,null]})"), "ports.1: type must be number, but is null");
  EXPECT_EQ(refusal_reason<shop::Custom>(R"({"size":"secret","rules":"1"})"),
            "size: type must be number, but is string");
  EXPECT_EQ(refusal_reason<shop::Custom>(R"({"size":1})"), "key 'rules' not found");
  EXPECT_EQ(refusal_reason<shop::Custom>(R"({"size":1,"rules":"\"secret"})"),
            "from_json failed with json.exception.parse_error.101");
}

TEST(Decoding, NumbersMustFit) {
  const std::string range = ": must be an integer in the range of its type";
  EXPECT_EQ(refusal_reason(R"({"pool":{"size":1.5}})"), "pool.size" + range);
  EXPECT_EQ(refusal_reason(R"({"pool":{"size":4294967297}})"), "pool.size" + range);
  EXPECT_EQ(refusal_reason(R"({"replicas":[{"size":1.5}]})"), "replicas.0.size" + range);
  EXPECT_EQ(refusal_reason(R"({"limit":-1})"), "limit" + range);
  EXPECT_EQ(refusal_reason(R"({"ports":[80,70000]})"), "ports.1" + range);
  EXPECT_EQ(refusal_reason(R"({"ports":[70000,8080]})"), "ports.0" + range);
  EXPECT_EQ(refusal_reason(R"({"ports":[70000,80]})"), "ports.0" + range);
  EXPECT_EQ(refusal_reason(R"({"ratio":1e300})"), "ratio: number is too large for its type");
  EXPECT_EQ(refusal_reason(R"({"pool":{"size":true}})"), "pool.size: type must be number, but is boolean");
  EXPECT_EQ(refusal_reason(R"({"pool":{"size":8.0},"ratio":0.1,"ports":[512,256,256],"limit":18446744073709551615})"),
            "no failure");
}

TEST(Fake, TakesJsonOrAValue) {
  Fake<Shop> fake({{"greeting", "hi"}});
  const Client<Shop>& client = fake;
  const auto first = client.get();
  Shop next;
  next.pool.size = 8;
  fake.set(next);
  EXPECT_EQ(first->greeting, "hi");
  EXPECT_EQ(client.get()->greeting, "hello");
  EXPECT_EQ(client.snapshot()->value.pool.size, 8);
  EXPECT_EQ(client.snapshot()->revision, 2U);
  fake.set({});
  EXPECT_EQ(client.get()->pool.size, 1);
  fake.close();
  fake.set(next);
  EXPECT_EQ(client.get()->pool.size, 1);
  EXPECT_EQ(Fake<Shop>().get()->greeting, "hello");
  EXPECT_EQ(Fake<Shop>(next).get()->pool.size, 8);
}

TEST(Fake, RefusalKeepsTheOldValue) {
  Options<Shop> options;
  options.check = [](const Shop& shop) -> std::string {
    if (shop.greeting == "throw") throw 1;
    if (shop.greeting == "[secret") return nlohmann::json::parse(shop.greeting);
    if (shop.greeting == "long") return "\xff" + std::string(296, 'a') + "中";
    return shop.pool.size < 1 ? "pool.size must be positive" : "";
  };
  Fake<Shop> fake({{"greeting", "old"}}, options);
  EXPECT_EQ(thrown_message([&] { fake.set({{"pool", {{"size", 0}}}}); }), "pool.size must be positive");
  EXPECT_EQ(thrown_message([&] { fake.set({{"greeting", "throw"}}); }), "exception of an unknown type");
  EXPECT_EQ(thrown_message([&] { fake.set({{"greeting", "[secret"}}); }), "json.exception.parse_error.101");
  EXPECT_EQ(thrown_message([&] { fake.set({{"greeting", "long"}}); }), "\uFFFD" + std::string(296, 'a'));
  EXPECT_EQ(fake.get()->greeting, "old");
}

TEST(Listeners, GetEachValueUntilTheyAreRemoved) {
  Strings seen;
  Subscription outlives_client;
  Fake<Shop> fake;
  outlives_client = fake.on_change([&](const Shop& shop) {
    if (shop.greeting == "a") outlives_client.remove();
  });
  {
    const auto subscription = fake.on_change([&](const Shop& shop) { seen.push_back(shop.greeting); });
    fake.set({{"greeting", "a"}});
    fake.set({{"greeting", "a"}});
  }
  fake.set({{"greeting", "b"}});
  outlives_client = fake.on_change([](const Shop&) {});
  EXPECT_EQ(seen, (Strings{"hello", "a", "a"}));
}

TEST(Listeners, ExceptionRestoresThePreviousValueForThoseThatSawTheNewOne) {
  Strings seen, logged;
  Options<Shop> options;
  options.logger = [&](Level, const std::string& message) { logged.push_back(message); };
  Fake<Shop> fake({{"greeting", "old"}}, options);
  const auto record = [&](const std::string& name) {
    return [&seen, name](const Shop& shop) { seen.push_back(name + " " + shop.greeting); };
  };
  Subscription added;
  const auto before = fake.on_change(record("before"));
  const auto failing = fake.on_change([&](const Shop& shop) {
    record("failing")(shop);
    if (shop.greeting == "old") return;
    added = fake.on_change(record("added"));
    throw std::runtime_error("secret");
  });
  const auto after = fake.on_change(record("after"));
  seen.clear();
  EXPECT_EQ(thrown_message([&] { fake.set({{"greeting", "new"}}); }), "listener 2 threw std::runtime_error");
  EXPECT_EQ(seen, (Strings{"before new", "failing new", "added new", "before old", "failing old", "added old"}));
  EXPECT_EQ(logged, Strings{"listener 2 threw std::runtime_error: secret"});
  EXPECT_EQ(fake.get()->greeting, "old");
}

TEST(Listeners, DoNotBlockReads) {
  Fake<Shop> fake;
  std::promise<void> entered, release;
  const auto subscription = fake.on_change([&](const Shop& shop) {
    if (shop.greeting != "slow") return;
    entered.set_value();
    release.get_future().wait();
  });
  std::thread writer([&] { fake.set({{"greeting", "slow"}}); });
  entered.get_future().wait();
  EXPECT_EQ(fake.get()->greeting, "slow");
  release.set_value();
  writer.join();
}

// A server that the test drives by hand, one request for each connection.
class Threads : public testing::Test {
 protected:
  void SetUp() override {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    ASSERT_EQ(bind(listener_, reinterpret_cast<sockaddr*>(&address), size), 0);
    ASSERT_EQ(listen(listener_, 4), 0);
    ASSERT_EQ(getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size), 0);
    Options<Shop> options;
    server_ = "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    options.servers = {server_};
    options.copies = copies_;
    options.start_timeout = std::chrono::milliseconds::max();
    options.check = [this](const Shop& shop) {
      if (shop.greeting == "second") checked_second_.set_value();
      return "";
    };
    auto opened = std::async(std::launch::async, [&] { return config_center::open<Shop>("prod/shop", options); });
    receive();
    respond("first");
    client_ = opened.get();
    receive();
  }

  void TearDown() override {
    ::close(connection_);
    ::close(listener_);
  }

  // Returns the body of the next request.
  nlohmann::json receive() {
    ::close(std::exchange(connection_, accept(listener_, nullptr, nullptr)));
    std::string body;
    for (char c = 0; !nlohmann::json::accept(body) && read(connection_, &c, 1) == 1;) {
      if (c == '{' || !body.empty()) body += c;
    }
    return nlohmann::json::parse(body);
  }

  void respond(const std::string& greeting) { send({{"cursor", greeting}, {"values", {{"greeting", greeting}}}}); }

  void send(const nlohmann::json& body) {
    const std::string response = "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" + body.dump();
    EXPECT_GT(write(connection_, response.data(), response.size()), 0);
    ::close(std::exchange(connection_, -1));
  }

  // Sends a snapshot, and returns the first request that tells what has become of it.
  nlohmann::json outcome_of(const std::string& snapshot) {
    while (true) {
      send(nlohmann::json::parse(snapshot));
      if (auto request = receive(); !request.contains("applying")) return request;
    }
  }

  std::string server_, copies_ = "none";
  int listener_ = socket(AF_INET, SOCK_STREAM, 0), connection_ = -1;
  std::promise<void> checked_second_;
  std::optional<Client<Shop>> client_;
};

TEST_F(Threads, TwoThreadsCloseTheClient) {
  shutdown(listener_, SHUT_RDWR);  // The goodbye then fails at once.
  std::thread other([&] { client_->close(); });
  client_->close();
  other.join();
  char c = 0;
  EXPECT_LE(read(connection_, &c, 1), 0);
  EXPECT_EQ(client_->get()->greeting, "first");
}

TEST_F(Threads, FirstCallOfAListenerClosesTheClientDuringAChange) {
  const auto subscription = client_->on_change([&](const Shop&) {
    respond("second");
    checked_second_.get_future().wait();
    client_->close();
  });
  EXPECT_EQ(client_->get()->greeting, "first");
}

TEST_F(Threads, ListenerDestroysTheClient) {
  const auto ended = std::make_shared<std::promise<void>>();
  const auto subscription = client_->on_change([&](const Shop& shop) {
    if (shop.greeting == "first") return;
    shutdown(listener_, SHUT_RDWR);
    client_.reset();
    // The thread sanitizer cannot see the synchronization of set_value_at_thread_exit.
    thread_local const std::shared_ptr<void> at_exit(nullptr, [ended](void*) { ended->set_value(); });
  });
  respond("second");
  ended->get_future().wait();
}

TEST_F(Threads, PollingGoesOnDuringASlowListenerAndTheLatestSnapshotWins) {
  Strings seen;
  std::promise<void> entered, release, done;
  const auto subscription = client_->on_change([&](const Shop& shop) {
    seen.push_back(shop.greeting);
    if (shop.greeting == "latest") done.set_value();
    if (shop.greeting != "slow") return;
    entered.set_value();
    release.get_future().wait();
  });
  for (const std::string greeting : {"slow", "skipped", "latest"}) {
    respond(greeting);
    if (greeting == "slow") entered.get_future().wait();
    auto request = receive();
    request.erase("process");
    EXPECT_EQ(request, (nlohmann::json{{"after", greeting},
                                       {"applied", "first"},
                                       {"applying", true},
                                       {"unused_keys", Strings()},
                                       {"wait", "1s"}}));
  }
  release.set_value();
  done.get_future().wait();
  EXPECT_EQ(seen, (Strings{"first", "slow", "latest"}));
}

TEST_F(Threads, ExceptionInTheFirstCallEndsTheWaitWithARefusal) {
  const auto subscription = client_->on_change([](const Shop&) { throw 1; });
  auto request = receive();
  request.erase("process");
  EXPECT_EQ(
      request,
      (nlohmann::json{{"after", "first"}, {"refusal", "listener 1 threw int"}, {"redacted", true}, {"wait", "10s"}}));
  EXPECT_EQ(client_->get()->greeting, "first");
}

TEST_F(Threads, DestructorSaysGoodbyeWithTheFinalCounts) {
  client_->record_request(std::chrono::seconds(1), true);
  client_->record_request(std::chrono::milliseconds(1001), true);
  client_->record_request({}, false);
  client_->set_healthy(true);
  const auto destroyed = std::async(std::launch::async, [&] { client_.reset(); });
  auto request = receive();
  respond("first");
  EXPECT_EQ(request["process"].erase("id"), 1U);
  EXPECT_EQ(request, nlohmann::json::parse(R"({"after": "first", "applied": "first", "unused_keys": [],
    "process": {"goodbye": true, "healthy": true,
                "requests": {"completed": 3, "failed": 2, "slow": 1, "duration_ms": 2001}}})"));
}

TEST_F(Threads, StackUnwindingSaysNoGoodbye) {
  thrown_message([&] {
    const Client<Shop> client = std::move(*client_);
    throw std::runtime_error("bug");
  });
  pollfd waiting{listener_, POLLIN, 0};
  EXPECT_EQ(poll(&waiting, 1, 0), 0);
}

TEST_F(Threads, OnlyARollbackCanBringBackAMisspelledKey) {
  EXPECT_EQ(outcome_of(R"({"cursor":"back","rollback":true,"values":{"greting":"a"}})")["applied"], "back");
  EXPECT_EQ(outcome_of(R"({"cursor":"fixed","values":{"greeting":"a"}})")["applied"], "fixed");
  EXPECT_EQ(outcome_of(R"({"cursor":"again","values":{"greting":"a"}})")["refusal"],
            "greeting is gone, and no field takes the new key greting");
  shutdown(listener_, SHUT_RDWR);
}

class Copy : public Threads {
 protected:
  Copy() { copies_ = testing::TempDir() + "config-center-copies-" + std::to_string(getpid()); }
  ~Copy() override { std::filesystem::remove_all(copies_); }

  // Returns the cursor of the copy after the client has applied a change and is destroyed.
  std::string saved_at_the_end(bool closes) {
    outcome_of(R"({"cursor":"on trial","values":{}})");
    shutdown(listener_, SHUT_RDWR);
    if (closes) client_->close();
    client_.reset();
    return nlohmann::json::parse(std::ifstream(std::filesystem::directory_iterator(copies_)->path())).at("cursor");
  }

  // Saves a copy that lacks two secrets, and returns the value of a start without a server.
  template <class T>
  T start_without_secrets() {
    outcome_of(R"({"cursor":"secret","secret":true,"secrets":["/mail/password","/mail/keys/0"],
                   "values":{"greeting":"hi",
                             "mail":{"host":"a","password":"Correct4Horse","keys":["Battery5Staple","b"]}}})");
    shutdown(listener_, SHUT_RDWR);
    client_->close();
    Options<T> options;
    options.servers = {server_};
    options.copies = copies_;
    options.start_timeout = std::chrono::milliseconds(100);
    return *config_center::open<T>("prod/shop", options).get();
  }
};

TEST_F(Copy, IsSavedByCloseAtOnce) {
  EXPECT_EQ(saved_at_the_end(true), "on trial");
}

TEST_F(Copy, IsNotSavedByTheDestructor) {
  EXPECT_EQ(saved_at_the_end(false), "first");
}

TEST_F(Copy, GivesNoMaskToRawJson) {
  EXPECT_EQ(start_without_secrets<shop::Plugin<false>>().settings.dump(), R"({"host":"a","keys":[null,"b"]})");
}

TEST_F(Copy, IsNotUsedIfRequiredRawJsonLacksASecret) {
  try {
    start_without_secrets<shop::Plugin<true>>();
    FAIL() << "The program has started";
  } catch (const std::runtime_error& error) {
    EXPECT_NE(std::string(error.what()).find("CONFIG_CENTER_COPY_KEY"), std::string::npos) << error.what();
  }
}

TEST(Settings, InvalidSettingsFailImmediately) {
  const auto is_invalid = [](const std::string& application, const std::function<void(Settings&)>& change) {
    Options<Shop> options;
    change(options);
    try {
      static_cast<void>(config_center::open<Shop>(application, options));
    } catch (const Error& error) {
      return error.kind() == Error::Kind::bad_settings && std::string(error.what()).find("secret") == std::string::npos;
    }
    return false;
  };
  for (const char* application : {"", "prod/", "prod/..", "a/b/c/d"}) {
    EXPECT_TRUE(is_invalid(application, [](Settings&) {})) << application;
  }
  for (const char* server : {"", "file:///etc/passwd", "http://user:secret@host", "http://host?a", "http://host:x"}) {
    EXPECT_TRUE(is_invalid("prod/shop", [&](Settings& s) { s.servers = {server}; })) << server;
  }
  EXPECT_TRUE(is_invalid("prod/shop", [](Settings& s) { s.token = "secret\r\nX-Other: 1"; }));
  EXPECT_TRUE(is_invalid("prod/shop", [](Settings& s) { s.labels = {"a\nb"}; }));
  EXPECT_TRUE(is_invalid("prod/shop", [](Settings& s) { s.token_file = "/"; }));
  EXPECT_TRUE(is_invalid("prod/shop", [](Settings& s) { s.ca_file = "/missing"; }));
  EXPECT_TRUE(is_invalid("prod/shop", [](Settings& s) { s.start_timeout = {}; }));
  EXPECT_TRUE(is_invalid("prod/shop", [](Settings& s) { s.metrics_url = "file:///secret"; }));
}

}  // namespace
}  // namespace config_center
