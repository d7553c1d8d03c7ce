#include "server/notifications/delivery_attempt.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/quote.h"
#include "model/sealed.h"
#include "server/notifications/cloud_event.h"
#include "server/notifications/detail_lines.h"
#include "server/notifications/errors.h"

namespace cc::notifications {
namespace {

constexpr std::size_t kMaxRecipients = 50, kLongestAnswer = 200;

// A mail address that cannot inject a header.
Result<> check_mail_address(std::string_view address) {
  const std::size_t at = address.find('@');
  const auto is_wrong = [](char c) { return static_cast<unsigned char>(c) <= ' ' || c == '<' || c == '>' || c == ','; };
  if (at != std::string_view::npos && at != 0 && at + 1 < address.size() && !std::ranges::any_of(address, is_wrong))
    return {};
  return fail(errors::MailAddressInvalid{.address = address});
}

std::vector<std::string> recipients_in(std::string_view list) {
  std::vector<std::string> all;
  for (const std::string_view each : split(list, ',')) {
    if (!trim(each).empty()) all.emplace_back(trim(each));
  }
  return all;
}

Result<> check_recipients(const Options& options, std::string_view list) {
  if (options.mail.url.empty()) return fail(errors::MailServerRequired{});
  const auto recipients = recipients_in(list);
  if (recipients.empty() || recipients.size() > kMaxRecipients)
    return fail(errors::MailRecipientCount{.max = kMaxRecipients});
  for (const std::string& each : recipients)
    TRYV(check_mail_address(each));
  return {};
}

bool takes_secret(MessageForm form) {
  return form == MessageForm::webhook || form == MessageForm::dingtalk || form == MessageForm::feishu;
}

// The endpoint of the actuator, unless the address already has a path.
std::string actuator_url(const std::string& address, std::string_view endpoint) {
  const std::size_t path = address.find('/', address.find("://") + 3);
  if (path != std::string::npos && path + 1 < address.size()) return address;
  return fmt::format("{}/actuator/{}", std::string_view(address).substr(0, path), endpoint);
}

}  // namespace

Result<Receiver> open_receiver(const sealing::Keyring* keyring, const Subscription& subscription) {
  if (keyring == nullptr) return fail(errors::ReceiverKeysNotReady{});
  Receiver receiver{.form = subscription.form, .language = subscription.language, .address = {}, .secret = {}};
  TRY(auto address, keyring->open(place_of_receiver(subscription.name, "address"), subscription.address));
  receiver.address = std::move(address.content);
  if (subscription.secret.empty()) return receiver;
  TRY(auto secret, keyring->open(place_of_receiver(subscription.name, "secret"), subscription.secret));
  receiver.secret = std::move(secret.content);
  return receiver;
}

std::string seal_address(const sealing::Keyring& keyring, std::string_view subscription, std::string_view address) {
  return keyring.seal(place_of_receiver(subscription, "address"), address);
}

std::string seal_secret(const sealing::Keyring& keyring, std::string_view subscription, std::string_view secret) {
  return keyring.seal(place_of_receiver(subscription, "secret"), secret);
}

Result<> check_receiver(const Options& options, const Receiver& receiver) {
  constexpr std::size_t kLongestAddress = 4096;
  if (receiver.address.size() > kLongestAddress || find_invalid_utf8(receiver.address) != std::string::npos)
    return fail(errors::ReceiverAddressMalformed{});
  if (receiver.form == MessageForm::email) {
    TRYV(check_recipients(options, receiver.address));
  } else {
    TRYV(check_url(options.outgoing, receiver.address));
  }
  if (receiver.secret.empty()) return {};
  if (!takes_secret(receiver.form)) return fail(errors::ReceiverTakesNoSecret{.form = to_string(receiver.form)});
  return receiver.form == MessageForm::webhook ? check_webhook_secret(receiver.secret) : Result<>();
}

std::string shown_address(MessageForm form, const std::string& address) {
  if (form == MessageForm::email) return address;
  return server_of(address) + "/…";
}

Result<OutgoingAnswer> Sender::deliver(const Receiver& to, std::span<const Change> changes, const std::string& id,
                                       const std::stop_token& stop) {
  const Wall now = clock_.wall();
  Post post{.url = to.address, .headers = {{"Content-Type", "application/json; charset=utf-8"}}, .body = {}};
  if (to.form == MessageForm::webhook) {
    post.body = cloud_event(changes.front(), "config-center:" + cluster_id_, id, options_.console_url);
    post.headers = sign_webhook(to.secret, id, now, post.body);
    post.headers.emplace_back("Content-Type", "application/cloudevents+json; charset=utf-8");
    return outgoing_.post(post, stop);
  }
  if (to.form == MessageForm::spring_refresh || to.form == MessageForm::spring_bus_refresh)
    post.headers = {{"Content-Type", "application/json"}};
  if (to.form == MessageForm::spring_refresh) {
    post.url = actuator_url(to.address, "refresh");
    return outgoing_.post_to_each(post, stop);
  }
  if (to.form == MessageForm::spring_bus_refresh) {
    post.url = actuator_url(to.address, "busrefresh");
    return outgoing_.post(post, stop);
  }
  const Text text = text_of(changes, to.language, options_.console_url);
  if (to.form == MessageForm::email) {
    if (options_.mail.url.empty()) return fail(errors::MailServerUnset{});
    const auto recipients = recipients_in(to.address);
    return outgoing_.mail(options_.mail,
                          {.from = options_.mail_from,
                           .to = recipients,
                           .text = mail_text(text, to.language, options_.mail_from,
                                             fmt::format("{}", fmt::join(recipients, ", ")), id, now)},
                          stop);
  }
  if (to.form == MessageForm::slack) post.body = slack_body(text, to.language);
  if (to.form == MessageForm::teams) post.body = teams_body(text, to.language);
  if (to.form == MessageForm::wecom) post.body = wecom_body(text, to.language);
  if (to.form == MessageForm::dingtalk) {
    post.body = dingtalk_body(text, to.language);
    if (!to.secret.empty()) post.url += sign_dingtalk(to.secret, now);
  }
  if (to.form == MessageForm::feishu) {
    const FeishuSignature signature = sign_feishu(to.secret, now);
    post.body = feishu_body(text, to.language, to.secret.empty() ? nullptr : &signature);
  }
  return outgoing_.post(post, stop);
}

Attempt Sender::send(const Receiver& receiver, std::span<const Change> changes, const std::string& id,
                     const std::stop_token& stop) {
  const Mono began = clock_.now();
  const auto answer = deliver(receiver, changes, id, stop);
  Attempt attempt{.judged = {}, .took = std::chrono::duration_cast<std::chrono::milliseconds>(clock_.now() - began)};
  if (answer) {
    attempt.judged = judge(receiver.form, *answer);
    attempt.status = answer->status;
    attempt.answer = on_one_line(answer->body, kLongestAnswer);
  } else {
    attempt.answer = on_one_line(answer.error().message, kLongestAnswer);
  }
  return attempt;
}

}  // namespace cc::notifications
