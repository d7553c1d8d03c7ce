// The program that ../../README.md describes.
#include <cstdio>
#include <future>
#include <iostream>

#include <config_center/client.h>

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
    } else if (flag == "--resolve") {
      options.resolve = true;
    } else {
      throw std::invalid_argument("unknown option " + flag);
    }
  }
  options.check = [](const Shop& shop) {
    if (shop.greeting == "throw in check") throw std::runtime_error("the check has thrown");
    return shop.pool.size < 1 ? "pool.size must be positive" : "";
  };

  auto config = config_center::open<Shop>(arguments.at(0), options);
  const auto subscription = config.on_change([](const Shop& shop) {
    print(shop);
    if (shop.greeting == "throw in listener") throw std::runtime_error("the listener has thrown");
  });
  for (std::string line; std::getline(std::cin, line);) {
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
