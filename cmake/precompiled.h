// The precompiled header: what nearly every group of files includes. No source includes this file; the preset `lint`
// builds without it, and so finds missing includes.
#pragma once

// In libstdc++ 12, stable_sort() calls a function that the library itself has deprecated.
#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wdeprecated-declarations"
#include <algorithm>
#pragma clang diagnostic pop

#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <expected>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <ranges>
#include <set>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <variant>
#include <vector>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/async/task.h"
#include "base/result.h"

// Never called. The templates that these functions use are instantiated once, here, and not again in each group.
namespace cc::precompiled {

template <class Value>
void use_value(Value value) {
  Result<Value> result = value;
  result = fail(Error());
  result = Result<Value>(std::move(result));
  std::optional<Value> optional = *std::move(result);
  optional = std::optional<Value>(optional);
  std::vector<Value> list{value};
  list.push_back(value);
  list.emplace_back(std::move(value));
  list = std::vector<Value>(list);
}

inline void use_library(std::string text, std::string_view view, std::uint64_t number) {
  use_value(text);
  use_value(view);
  use_value(number);
  use_value(boost::json::value());
  std::vector<std::string> texts{text};
  std::ranges::sort(texts);
  texts.erase(std::ranges::find(texts, text));
  std::map<std::string, std::string> map{{text, text}};
  std::map<std::string, std::string, std::less<>> transparent{{text, text}};
  std::set<std::string> set{text};
  std::set<std::string, std::less<>> transparent_set{text};
  map[text] = transparent[text];
  set.insert(*transparent_set.insert(text).first);
  text = fmt::format("{} {} {} {} {} {} {}", text, view, number, 1, 1.0, "", fmt::join(texts, ""));
}

inline Task<Result<>> use_asio(asio::io_context& io, asio::thread_pool& pool, Result<> result) {
  const asio::any_io_executor io_executor = io.get_executor(), pool_executor = pool.get_executor();
  asio::ip::tcp::socket socket(io_executor);
  asio::steady_timer timer(io, std::chrono::seconds(1));
  boost::system::error_code error;
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, error));
  co_await run_on_executor(pool_executor, [] {});
  co_return result;
}

}  // namespace cc::precompiled
