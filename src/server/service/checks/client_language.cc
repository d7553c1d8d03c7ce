#include "server/service/checks/client_language.h"

#include <algorithm>
#include <utility>

namespace cc::service {

ClientLanguage client_language(std::string_view protocol, std::string_view client) noexcept {
  static constexpr std::pair<std::string_view, ClientLanguage> kSigns[] = {
      {"Java", ClientLanguage::java},     {"Apache-HttpClient", ClientLanguage::java},
      {"okhttp", ClientLanguage::java},   {"Go-http-client", ClientLanguage::go},
      {"Nacos-Go", ClientLanguage::go},   {"Python", ClientLanguage::python},
      {"python", ClientLanguage::python}, {"aiohttp", ClientLanguage::python},
      {"Nodejs", ClientLanguage::node},   {"node-fetch", ClientLanguage::node},
      {"undici", ClientLanguage::node},   {"axios", ClientLanguage::node},
      {"reqwest", ClientLanguage::rust},  {"hyper", ClientLanguage::rust},
  };
  if (protocol == "spring") return ClientLanguage::java;
  if (client == "node") return ClientLanguage::node;
  const auto* const sign = std::ranges::find_if(kSigns, [&](const auto& each) { return client.contains(each.first); });
  return sign == std::end(kSigns) ? ClientLanguage::unknown : sign->second;
}

std::span<const std::string_view> readers_of(ClientLanguage runtime) noexcept {
  static constexpr std::string_view kJava[] = {"spring-boot", "java-properties", "jackson"};
  static constexpr std::string_view kGo[] = {"go-yaml", "go-json", "go-toml", "go-toml-burntsushi"};
  static constexpr std::string_view kPython[] = {"pyyaml", "python-json", "tomllib"};
  static constexpr std::string_view kNode[] = {"js-yaml@4", "js-yaml@5", "javascript-json", "smol-toml"};
  static constexpr std::string_view kRust[] = {"serde_yaml", "serde_json", "rust-toml"};
  switch (runtime) {
    case ClientLanguage::java:
      return kJava;
    case ClientLanguage::go:
      return kGo;
    case ClientLanguage::python:
      return kPython;
    case ClientLanguage::node:
      return kNode;
    case ClientLanguage::rust:
      return kRust;
    case ClientLanguage::unknown:
      break;
  }
  return {};
}

}  // namespace cc::service
