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
bool is_snapshot_file_name(std::string_view name);

// Sends the file in `directory` that the other node requests, or an error. Ends when that node has closed the
// connection.
Task<Result<>> send_snapshot_file(SecureChannel& channel, const Path& directory, asio::thread_pool& workers);

// While data arrives, the other node gets a sign of life after each `keepalive_interval`. requires:
// is_snapshot_file_name(name)
Task<Result<>> receive_snapshot_file(SecureChannel& channel, std::string_view name, const Path& destination,
                                     std::chrono::milliseconds keepalive_interval, asio::thread_pool& workers);

}  // namespace cc::consensus
