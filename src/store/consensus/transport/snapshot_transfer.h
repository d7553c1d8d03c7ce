// Transfers a file from one node to another, on its own connection. Worker threads read, write and encrypt, so that
// messages do not wait for them.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include <boost/asio/thread_pool.hpp>

#include "base/async/task.h"
#include "base/system/file.h"
#include "store/consensus/transport/secure_channel.h"

namespace cc::consensus {

// Only files with such names are offered: 1 to 20 digits.
bool is_offered_name(std::string_view name);

// Sends the file in `folder` that the other node requests, or an error. Ends when that node has closed the connection.
Task<Result<>> offer_file(SecureChannel& channel, const Path& folder, asio::thread_pool& workers);

// While data arrives, the other node gets a sign of life after each `interval`. requires: is_offered_name(name)
Task<Result<>> fetch_file(SecureChannel& channel, std::string_view name, const Path& into,
                          std::chrono::milliseconds interval, asio::thread_pool& workers);

}  // namespace cc::consensus
