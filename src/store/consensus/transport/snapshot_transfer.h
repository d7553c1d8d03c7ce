// Transfers a snapshot file between nodes over a dedicated connection. The coroutines run on the network thread, and
// offload file I/O to `workers` so that it does not delay messages.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include <boost/asio/thread_pool.hpp>

#include "base/async/task.h"
#include "base/system/file.h"
#include "store/consensus/transport/secure_channel.h"

namespace cc::consensus {

// Returns true for 1 to 20 digits. Only such names are served, which rules out path traversal.
bool is_snapshot_file_name(std::string_view name);

// Reads the peer's request, and sends that file from `directory`, or an error. Completes when the peer closes the
// connection.
Task<Result<>> send_snapshot_file(SecureChannel& channel, const Path& directory, asio::thread_pool& workers);

// Downloads `name` to the new file `destination`, and syncs it. Sends a keepalive every `keepalive_interval` while data
// arrives.
// requires: is_snapshot_file_name(name)
Task<Result<>> receive_snapshot_file(SecureChannel& channel, std::string_view name, const Path& destination,
                                     std::chrono::milliseconds keepalive_interval, asio::thread_pool& workers);

}  // namespace cc::consensus
