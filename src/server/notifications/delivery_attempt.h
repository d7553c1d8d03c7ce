// Makes one attempt to send a message to a receiver, in its message format.
#pragma once

#include <chrono>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/subscription.h"
#include "server/notifications/description.h"
#include "server/notifications/message_formats.h"
#include "server/notifications/options.h"
#include "store/sealing/keyring.h"

namespace cc::notifications {

// The receiver of a subscription, with decrypted address and secret.
struct Receiver {
  MessageForm form = MessageForm::webhook;
  Language language = Language::english;
  std::string address{}, secret{};
};
// Returns corruption if they cannot be decrypted.
Result<Receiver> open_receiver(const sealing::Keyring* keyring, const Subscription& subscription);
// The encrypted form in the state. The same text of the same subscription always gives the same bytes.
std::string seal_address(const sealing::Keyring& keyring, std::string_view subscription, std::string_view address);
std::string seal_secret(const sealing::Keyring& keyring, std::string_view subscription, std::string_view secret);

// Returns invalid_argument with the required format if the address or the secret is invalid for the message form.
Result<> check_receiver(const Options& options, const Receiver& receiver);
// The address without parts that can be secret.
std::string shown_address(MessageForm form, const std::string& address);

struct Attempt {
  Judged judged;
  unsigned status = 0;  // 0: no response
  std::chrono::milliseconds took{0};
  std::string answer{};  // beginning of the response on one line, or the reason why there was none
  bool accepted() const { return judged.verdict == Verdict::accepted; }
};

// Not thread-safe.
class Sender {
 public:
  // `options` and `clock` must outlive the sender.
  Sender(const Options& options, std::string cluster_id, const Clock& clock)
      : options_(options), cluster_id_(std::move(cluster_id)), clock_(clock), outgoing_(options.outgoing) {}

  // `id` identifies the message, and is the same for all attempts.
  Attempt send(const Receiver& receiver, std::span<const Change> changes, const std::string& id,
               const std::stop_token& stop);

 private:
  Result<OutgoingAnswer> deliver(const Receiver& receiver, std::span<const Change> changes, const std::string& id,
                                 const std::stop_token& stop);

  const Options& options_;
  const std::string cluster_id_;
  const Clock& clock_;
  Outgoing outgoing_;
};

}  // namespace cc::notifications
