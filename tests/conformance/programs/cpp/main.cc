// The program that ../../README.md describes.
#include <cstdio>
#include <cstdlib>
#include <future>
#include <iostream>
#include <iterator>
#include <sstream>
#include <variant>

#include <config_center/client.h>
#include <semaphore.h>

struct Pool {
  int size = 1;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Pool, size)

struct Shop {
  std::string greeting;
  Pool pool;
  std::vector<std::string> hosts;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Shop, greeting, pool, hosts)

static void print(const Shop& shop) {
  std::printf("%s\n", nlohmann::json(shop).dump().c_str());
  std::fflush(stdout);
}

struct Item {
  std::string name = "default";
  std::int64_t maxItems = -1;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Item, name, maxItems)

using Strings = std::vector<std::string>;
using Integers = std::vector<std::int64_t>;
using StringMap = std::map<std::string, std::string>;
using IntegerMap = std::map<std::string, std::int64_t>;

// Each type of vectors.toml, with its default.
using Field = std::variant<std::string, bool, std::int64_t, std::uint8_t, double, Strings, Integers, std::vector<bool>,
                           StringMap, IntegerMap, Item, std::vector<Item>, nlohmann::json>;
static Field default_field;

// One type holds all of them, because each type of client takes seconds to compile.
struct Holder {
  Field value = default_field;
};
static void from_json(const nlohmann::json& json, Holder& holder) {
  std::visit(
      [&](auto& value) {
        if (json.contains("value")) value = json.at("value").get<std::decay_t<decltype(value)>>();
      },
      holder.value);
}
static void to_json(nlohmann::json& json, const Holder& holder) {
  std::visit([&](const auto& value) { json["value"] = value; }, holder.value);
}

template <class T>
static Field field(T value = T()) {
  return Field(std::in_place_type<T>, value);
}

static void run_vectors(const std::string& application) {
  const std::map<std::string, Field> fields{
      {"string", field<std::string>("default")},
      {"bool", field(false)},
      {"int", field<std::int64_t>(-1)},
      {"uint8", field<std::uint8_t>(1)},
      {"float", field(-1.0)},
      {"list<string>", field<Strings>()},
      {"list<int>", field<Integers>()},
      {"list<bool>", field<std::vector<bool>>()},
      {"map<string>", field<StringMap>()},
      {"map<int>", field<IntegerMap>()},
      {"struct", field<Item>()},
      {"list<struct>", field<std::vector<Item>>()},
      {"any", field<nlohmann::json>()},
  };
  for (std::string line, type; std::getline(std::cin, line);) {
    std::istringstream words(line);
    words >> type;
    default_field = fields.at(type);
    config_center::Options<Holder> options;
    options.configs.assign(std::istream_iterator<std::string>(words), {});
    nlohmann::json result;
    try {
      result = *config_center::open<Holder>(application, options).get();
      if (type == "float") result["value"] = (std::ostringstream() << result["value"].get<double>()).str();
    } catch (const config_center::Error& error) {
      if (error.kind() != config_center::Error::Kind::refused) throw;
      result["refused"] = error.what();
    }
    std::cout << result << std::endl;
  }
}

int main(int argc, char** argv) try {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  config_center::Options<Shop> options;
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    const std::string& flag = arguments[i];
    if (flag == "--start-timeout") {
      options.start_timeout = std::chrono::milliseconds(std::lround(std::stod(arguments.at(++i)) * 1000));
    } else if (flag == "--profile") {
      options.profiles.push_back(arguments.at(++i));
    } else if (flag == "--config") {
      options.configs.push_back(arguments.at(++i));
    } else if (flag == "--restart-key") {
      options.restart_keys.push_back(arguments.at(++i));
    } else if (flag == "--resolve") {
      options.resolve = true;
    } else if (flag == "--vectors") {
      run_vectors(arguments.at(0));
      return 0;
    } else {
      throw std::invalid_argument("unknown option " + flag);
    }
  }
  options.check = [](const Shop& shop) -> std::string {
    if (shop.greeting.rfind("refuse: ", 0) == 0) return shop.greeting.substr(shop.greeting.find(' ') + 1);
    if (shop.greeting == "throw in check") throw std::runtime_error("the check has thrown");
    return shop.pool.size < 1 ? "pool.size must be positive" : "";
  };

  static sem_t releases;
  sem_init(&releases, 0, 0);
  auto config = config_center::open<Shop>(arguments.at(0), options);
  const auto subscription = config.on_change([](const Shop& shop) {
    print(shop);
    if (shop.greeting == "wait in listener" || shop.greeting == "wait and throw") sem_wait(&releases);
    if (shop.greeting == "throw in listener" || shop.greeting == "wait and throw")
      throw std::runtime_error("the listener has thrown");
  });
  for (std::string line; std::getline(std::cin, line);) {
    std::string command, argument, result;
    std::istringstream(line) >> command >> argument >> result;
    if (command == "request")
      config.record_request(std::chrono::duration<double>(std::stod(argument)), result == "failed");
    if (command == "healthy") config.set_healthy(argument == "true");
    if (command == "release") sem_post(&releases);
    if (command == "exit") std::exit(std::stoi(argument));
    std::future<Shop> readers[4];
    for (auto& reader : readers) {
      reader = std::async(std::launch::async, [&] { return *config.get(); });
    }
    for (const auto& reader : readers) {
      reader.wait();
    }
    print(readers[3].get());
  }
  config.close();
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
