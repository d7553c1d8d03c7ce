// An unbounded queue that delivers messages from any thread to an I/O thread, with one wakeup per batch.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "base/mutex.h"

namespace cc {

template <class Message>
class Inbox {
 public:
  // `on_message` is called on the thread that runs `io`, in the order in which the messages were posted.
  // REQUIRES: `io` has stopped running by the time the inbox is destroyed.
  Inbox(boost::asio::io_context& io, std::function<void(Message)> on_message)
      : io_(io), on_message_(std::move(on_message)) {}
  Inbox(const Inbox&) = delete;
  Inbox& operator=(const Inbox&) = delete;

  void post(Message message) {  // Thread-safe.
    {
      const MutexLock lock(mutex_);
      messages_.push_back(std::move(message));
      if (messages_.size() > 1) return;  // the first message has already posted drain()
    }
    boost::asio::post(io_, [this] { drain(); });
  }

 private:
  void drain() {
    std::vector<Message> batch;
    {
      const MutexLock lock(mutex_);
      batch.swap(messages_);
    }
    for (Message& message : batch)
      on_message_(std::move(message));
  }

  boost::asio::io_context& io_;
  std::function<void(Message)> on_message_;
  Mutex mutex_;
  std::vector<Message> messages_ GUARDED_BY(mutex_);
};

}  // namespace cc
