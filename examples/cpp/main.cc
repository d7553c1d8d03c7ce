#include <unistd.h>

#include <iostream>

#include <config_center/client.h>

struct Shop {
  std::string greeting;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Shop, greeting)

int main() try {
  auto config = config_center::open<Shop>("prod/shop");
  auto subscription =
      config.on_change([](const Shop& shop) { std::cout << "greeting: " << shop.greeting << std::endl; });
  pause();  // until Ctrl-C
} catch (const config_center::Error& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
