#include "server/notifications/message_formats.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <boost/json.hpp>
#include <fmt/chrono.h>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/error_json.h"
#include "base/text/replace_all.h"
#include "base/text/text.h"
#include "server/notifications/detail_lines.h"

namespace cc::notifications {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

// Renders the text in at most `max_bytes` bytes. If it is longer, it omits the changed keys, then the comments, then
// the links, then entries.
template <class Render>
std::string render_within_limit(MessageText text, std::size_t max_bytes, NotificationLanguage language,
                                const Render& render) {
  std::string out = render(text);
  for (const auto shorten :
       {+[](MessageEntry& entry) { entry.details.clear(); }, +[](MessageEntry& entry) { entry.comment.clear(); },
        +[](MessageEntry& entry) { entry.url.clear(); }}) {
    if (out.size() <= max_bytes) return out;
    std::ranges::for_each(text.entries, shorten);
    out = render(text);
  }
  const std::size_t total = text.entries.size();
  for (std::size_t count = total - 1; out.size() > max_bytes && count > 0; --count) {
    text.entries.resize(count);
    text.entries.push_back({.headline = format_omitted_count(total - count, language)});
    out = render(text);
  }
  return out;
}

// Escapes the special characters of Slack's mrkdwn.
std::string escape_slack(std::string_view text) {
  const std::string without_entities = replace_all(text, "&", "&amp;");
  return replace_all(replace_all(without_entities, "<", "&lt;"), ">", "&gt;");
}

// For robots whose Markdown has no escapes: replaces characters that would create a link, a tag or a mention.
std::string sanitize_markdown(std::string_view text) {
  std::string out;
  // "+ key" and "- key" would be shown as items of a list, without the sign.
  if (text.starts_with("+ ") || text.starts_with("- ")) {
    out = text.front() == '+' ? "＋" : "－";
    text.remove_prefix(1);
  }
  out += replace_all(text, "<", "＜");
  out = replace_all(out, "[", "［");
  return replace_all(out, "`", "'");
}

// Markdown for DingTalk and WeCom.
std::string render_markdown(const MessageText& text, std::string_view line_separator) {
  std::string out;
  for (const MessageEntry& entry : text.entries) {
    if (!out.empty()) out += "\n\n";
    out += fmt::format("**{}**", sanitize_markdown(entry.headline));
    if (!entry.comment.empty()) out += fmt::format("{}> {}", line_separator, sanitize_markdown(entry.comment));
    for (const std::string& detail : entry.details)
      out += fmt::format("{}{}", line_separator, sanitize_markdown(detail));
    if (!entry.url.empty()) out += fmt::format("{}[{}]({})", line_separator, text.link_label, entry.url);
  }
  return out;
}

json::object plain_text(std::string_view text) {
  return {{"tag", "plain_text"}, {"content", text}};
}

std::string render_plain_entry(const MessageEntry& entry) {
  std::string out = entry.headline;
  if (!entry.comment.empty()) out += fmt::format("\n“{}”", entry.comment);
  for (const std::string& detail : entry.details)
    out += "\n" + detail;
  return out;
}

std::string encode_mail_header(std::string_view text) {
  // RFC 2047: words of at most 75 characters, each whole characters.
  constexpr std::size_t kBytesPerWord = 42;
  std::string out;
  while (!text.empty()) {
    std::size_t size = std::min(text.size(), kBytesPerWord);
    while (size < text.size() && (static_cast<unsigned char>(text[size]) & 0xc0) == 0x80)
      --size;
    out += fmt::format("{}=?UTF-8?B?{}?=", out.empty() ? "" : "\r\n ", to_base64(text.substr(0, size)));
    text.remove_prefix(size);
  }
  return out;
}

// RFC 5322: "Thu, 24 Dec 2026 06:00:00 +0000".
std::string mail_date(Timestamp now) {
  return fmt::format("{:%a, %d %b %Y %H:%M:%S} +0000", fmt::gmtime(std::chrono::system_clock::to_time_t(now)));
}

// The result code in the body of a response; 0 means success.
std::optional<std::int64_t> parse_result_code(const std::string& body,
                                              std::initializer_list<std::string_view> members) {
  const json::object response = parse_json_object_or_empty(body);
  for (const std::string_view member : members) {
    const json::value* const code = response.if_contains(member);
    if (code != nullptr && code->is_int64()) return code->get_int64();
  }
  return std::nullopt;
}

// Result codes of robots that do not mean a wrong address or secret.
struct ResultCode {
  ReceiverType receiver_type;
  std::int64_t code;
  DeliveryOutcome outcome;
};
constexpr DeliveryOutcome kRateLimited{.verdict = DeliveryVerdict::receiver_failed, .retry_after = 60s},
    kContentRejected{.verdict = DeliveryVerdict::message_rejected};
constexpr auto kResultCodes = std::to_array<ResultCode>({
    {ReceiverType::dingtalk, 130101, kRateLimited},
    {ReceiverType::dingtalk, 410100, kRateLimited},
    {ReceiverType::dingtalk, 430101, kContentRejected},  // a link
    {ReceiverType::dingtalk, 430102, kContentRejected},  // the text
    {ReceiverType::dingtalk, 430104, kContentRejected},
    {ReceiverType::wecom, 45009, kRateLimited},
    {ReceiverType::wecom, 40058, kContentRejected},
    {ReceiverType::feishu, 11232, kRateLimited},
    // "Bad Request" for an invalid message, but also "too many request".
    {ReceiverType::feishu, 9499, {.verdict = DeliveryVerdict::message_rejected, .retry_after = 60s}},
});

DeliveryOutcome classify_status(const OutboundResponse& response) {
  if (response.is_success()) return {.verdict = DeliveryVerdict::accepted};
  const bool is_message_error = response.status == 400 || response.status == 413 || response.status == 422;
  return {.verdict = is_message_error ? DeliveryVerdict::message_rejected : DeliveryVerdict::receiver_failed,
          .retry_after = response.retry_after};
}

}  // namespace

MessageLimits message_limits(ReceiverType receiver_type) noexcept {
  constexpr std::size_t kCommits = 10;
  switch (receiver_type) {
    case ReceiverType::webhook:
      return {};
    case ReceiverType::slack:
    case ReceiverType::feishu:
      return {.max_commits = kCommits, .min_interval = 1s};
    case ReceiverType::teams:  // 25 in 5 minutes; a workflow accepts more, but does not post them
      return {.max_commits = kCommits, .min_interval = 12s};
    case ReceiverType::dingtalk:  // 20 a minute
    case ReceiverType::wecom:
      return {.max_commits = kCommits, .min_interval = 3s};
    case ReceiverType::email:
      return {.max_commits = kCommits, .min_interval = 10s};
    case ReceiverType::spring_refresh:
    case ReceiverType::spring_bus_refresh:
      break;
  }
  return {.max_commits = 1000};  // an application reads all changes at once
}

std::string render_slack_body(const MessageText& text, NotificationLanguage language) {
  // Slack allows 3000 characters in a section, and refuses messages with more than about 12,000 in all sections.
  constexpr std::size_t kMaxSection = 2900, kMax = 10'000;
  return render_within_limit(text, kMax, language, [](const MessageText& message) {
    json::array blocks;
    for (const MessageEntry& entry : message.entries) {
      std::string lines = fmt::format("*{}*", escape_slack(entry.headline));
      if (!entry.comment.empty()) lines += "\n>" + escape_slack(entry.comment);
      for (const std::string& detail : entry.details)
        lines += "\n" + escape_slack(detail);
      if (!entry.url.empty()) {
        const std::string link = fmt::format("\n<{}|{}>", entry.url, message.link_label);
        if (lines.size() + link.size() <= kMaxSection) lines += link;
      }
      if (lines.size() > kMaxSection) lines = fmt::format("*{}*", escape_slack(entry.headline));
      // Without `verbatim`, Slack converts names of channels and some mentions in the text of users.
      blocks.push_back(json::object{{"type", "section"},
                                    {"text", json::object{{"type", "mrkdwn"}, {"text", lines}, {"verbatim", true}}}});
    }
    return json::serialize(json::object{{"text", escape_slack(message.title)}, {"blocks", std::move(blocks)}});
  });
}

std::string render_ms_teams_body(const MessageText& text, NotificationLanguage language) {
  constexpr std::size_t kMax = 20'000;  // Teams allows 28 KB after its own conversion
  return render_within_limit(text, kMax, language, [](const MessageText& message) {
    const auto run = [](std::string_view content, bool bold) -> json::object {
      // A TextRun shows plain text; a TextBlock would interpret Markdown.
      return {{"type", "RichTextBlock"},
              {"inlines", json::array{json::object{
                              {"type", "TextRun"}, {"text", content}, {"weight", bold ? "Bolder" : "Default"}}}}};
    };
    json::array body, actions;
    for (const MessageEntry& entry : message.entries) {
      body.push_back(run(entry.headline, true));
      if (!entry.comment.empty()) body.push_back(run(fmt::format("“{}”", entry.comment), false));
      for (const std::string& detail : entry.details)
        body.push_back(run(detail, false));
      // Buttons are below the whole text. With several entries, it would not be clear which one a button opens.
      if (!entry.url.empty() && message.entries.size() == 1)
        actions.push_back(json::object{{"type", "Action.OpenUrl"}, {"title", message.link_label}, {"url", entry.url}});
    }
    json::object card{{"$schema", "http://adaptivecards.io/schemas/adaptive-card.json"},
                      {"type", "AdaptiveCard"},
                      {"version", "1.4"},
                      {"msteams", json::object{{"width", "Full"}}},
                      {"body", std::move(body)}};
    if (!actions.empty()) card["actions"] = std::move(actions);
    return json::serialize(json::object{
        {"type", "message"},
        {"attachments", json::array{json::object{{"contentType", "application/vnd.microsoft.card.adaptive"},
                                                 {"contentUrl", nullptr},
                                                 {"content", std::move(card)}}}}});
  });
}

std::string render_dingtalk_body(const MessageText& text, NotificationLanguage language) {
  constexpr std::size_t kMax = 15'000;
  return render_within_limit(text, kMax, language, [](const MessageText& message) {
    const std::string markdown = fmt::format("#### config-center\n\n{}", render_markdown(message, "\n\n"));
    return json::serialize(json::object{{"msgtype", "markdown"},
                                        {"markdown", json::object{{"title", message.title}, {"text", markdown}}}});
  });
}

std::string render_wecom_body(const MessageText& text, NotificationLanguage language) {
  constexpr std::size_t kMax = 4096;  // of the content
  const std::string content = render_within_limit(text, kMax, language, [](const MessageText& message) {
    return "config-center\n" + render_markdown(message, "\n");
  });
  return json::serialize(json::object{{"msgtype", "markdown"}, {"markdown", json::object{{"content", content}}}});
}

// The card has the JSON structure 1.0: clients of Feishu before 7.20 do not show cards with the structure 2.0.
std::string render_feishu_body(const MessageText& text, NotificationLanguage language,
                               const FeishuSignature* signature) {
  constexpr std::size_t kMax = 18'000;  // 20 KB are allowed
  return render_within_limit(text, kMax, language, [&](const MessageText& message) {
    json::array elements;
    for (const MessageEntry& entry : message.entries) {
      elements.push_back(json::object{{"tag", "div"}, {"text", plain_text(render_plain_entry(entry))}});
      if (entry.url.empty()) continue;
      elements.push_back(json::object{{"tag", "action"},
                                      {"actions", json::array{json::object{{"tag", "button"},
                                                                           {"text", plain_text(message.link_label)},
                                                                           {"type", "default"},
                                                                           {"url", entry.url}}}}});
    }
    json::object body;
    if (signature != nullptr) {
      body["timestamp"] = signature->timestamp;
      body["sign"] = signature->sign;
    }
    body["msg_type"] = "interactive";
    body["card"] = json::object{{"config", json::object{{"wide_screen_mode", true}}},
                                {"header", json::object{{"title", plain_text(message.title)}, {"template", "blue"}}},
                                {"elements", std::move(elements)}};
    return json::serialize(body);
  });
}

std::string render_mail(const MessageText& text, NotificationLanguage language, const std::string& from,
                        const std::string& to, std::string_view message_id, Timestamp now) {
  constexpr std::size_t kMax = 100'000, kEncodedLine = 76;
  const std::string body = render_within_limit(text, kMax, language, [](const MessageText& message) {
    std::string lines;
    for (const MessageEntry& entry : message.entries) {
      if (!lines.empty()) lines += "\n\n";
      lines += render_plain_entry(entry);
      if (!entry.url.empty()) lines += "\n" + entry.url;
    }
    return lines + "\n";
  });
  std::string out = fmt::format(
      "From: {}\r\nTo: {}\r\nSubject: {}\r\nDate: {}\r\nMessage-ID: <{}@config-center>\r\nAuto-Submitted: "
      "auto-generated\r\nMIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: "
      "base64\r\n\r\n",
      from, to, encode_mail_header(text.title), mail_date(now), message_id);
  const std::string encoded = to_base64(body);
  for (std::size_t at = 0; at < encoded.size(); at += kEncodedLine)
    out += encoded.substr(at, kEncodedLine) + "\r\n";
  return out;
}

DeliveryOutcome classify_response(ReceiverType receiver_type, const OutboundResponse& response) {
  const bool has_result_code = receiver_type == ReceiverType::dingtalk || receiver_type == ReceiverType::wecom ||
                               receiver_type == ReceiverType::feishu;
  if (!has_result_code) return classify_status(response);
  // These services put the result in the body, usually with the status 200.
  const auto code = receiver_type == ReceiverType::feishu ? parse_result_code(response.body, {"code", "StatusCode"})
                                                          : parse_result_code(response.body, {"errcode"});
  if (response.is_success() && code == 0) return {.verdict = DeliveryVerdict::accepted};
  const auto known = std::ranges::find_if(kResultCodes, [&](const ResultCode& entry) {
    return entry.receiver_type == receiver_type && entry.code == code;
  });
  if (known != kResultCodes.end()) return known->outcome;
  return response.is_success() ? DeliveryOutcome{.verdict = DeliveryVerdict::receiver_failed}
                               : classify_status(response);
}

}  // namespace cc::notifications
