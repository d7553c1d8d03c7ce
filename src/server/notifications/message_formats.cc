#include "server/notifications/message_formats.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/notifications/detail_lines.h"

namespace cc::notifications {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

// Renders the text in at most `max` bytes. If it is longer, it omits the changed keys, then the comments, then the
// links, then entries.
template <class Render>
std::string fitted(Text text, std::size_t max, Language language, const Render& render) {
  std::string out = render(text);
  for (const auto shorten : {+[](Entry& entry) { entry.details.clear(); }, +[](Entry& entry) { entry.comment.clear(); },
                             +[](Entry& entry) { entry.url.clear(); }}) {
    if (out.size() <= max) return out;
    std::ranges::for_each(text.entries, shorten);
    out = render(text);
  }
  const std::size_t all = text.entries.size();
  for (std::size_t kept = all - 1; out.size() > max && kept > 0; --kept) {
    text.entries.resize(kept);
    text.entries.push_back({.sentence = more_text(all - kept, language), .comment = {}, .details = {}, .url = {}});
    out = render(text);
  }
  return out;
}

// Escapes the special characters of Slack's mrkdwn.
std::string escaped_for_slack(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '&') {
      out += "&amp;";
    } else if (c == '<') {
      out += "&lt;";
    } else if (c == '>') {
      out += "&gt;";
    } else {
      out += c;
    }
  }
  return out;
}

// For robots whose Markdown has no escapes: replaces characters that would create a link, a tag or a mention.
std::string plain_in_markdown(std::string_view text) {
  std::string out;
  // "+ key" and "- key" would be shown as items of a list, without the sign.
  if (text.starts_with("+ ") || text.starts_with("- ")) {
    out = text.front() == '+' ? "＋" : "－";
    text.remove_prefix(1);
  }
  for (const char c : text) {
    if (c == '<') {
      out += "＜";
    } else if (c == '[') {
      out += "［";
    } else if (c == '`') {
      out += '\'';
    } else {
      out += c;
    }
  }
  return out;
}

// Markdown for DingTalk and WeCom.
std::string markdown_of(const Text& text, std::string_view between_lines) {
  std::string out;
  for (const Entry& entry : text.entries) {
    if (!out.empty()) out += "\n\n";
    out += fmt::format("**{}**", plain_in_markdown(entry.sentence));
    if (!entry.comment.empty()) out += fmt::format("{}> {}", between_lines, plain_in_markdown(entry.comment));
    for (const std::string& detail : entry.details)
      out += fmt::format("{}{}", between_lines, plain_in_markdown(detail));
    if (!entry.url.empty()) out += fmt::format("{}[{}]({})", between_lines, text.link, entry.url);
  }
  return out;
}

json::object plain_text(std::string_view text) {
  return {{"tag", "plain_text"}, {"content", text}};
}

std::string lines_of(const Entry& entry) {
  std::string out = entry.sentence;
  if (!entry.comment.empty()) out += fmt::format("\n“{}”", entry.comment);
  for (const std::string& detail : entry.details)
    out += "\n" + detail;
  return out;
}

std::string encoded_header(std::string_view text) {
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
std::string mail_date(Wall now) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(now);
  const auto day = std::chrono::floor<std::chrono::days>(seconds);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss time(seconds - day);
  constexpr std::array kDays{"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  constexpr std::array kMonths{"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  return fmt::format("{}, {:02} {} {} {:02}:{:02}:{:02} +0000", kDays.at(std::chrono::weekday(day).c_encoding()),
                     static_cast<unsigned>(date.day()), kMonths.at(static_cast<unsigned>(date.month()) - 1),
                     static_cast<int>(date.year()), time.hours().count(), time.minutes().count(),
                     time.seconds().count());
}

// The result code in the body of a response; 0 means success.
std::optional<std::int64_t> code_in(const std::string& body, std::initializer_list<std::string_view> members) {
  boost::system::error_code broken;
  const json::value answer = json::parse(body, broken);
  if (broken || !answer.is_object()) return std::nullopt;
  for (const std::string_view member : members) {
    const json::value* const code = answer.get_object().if_contains(member);
    if (code != nullptr && code->is_int64()) return code->get_int64();
  }
  return std::nullopt;
}

// Result codes of robots that do not mean a wrong address or secret.
struct ResultCode {
  MessageForm form;
  std::int64_t code;
  Judged judged;
};
constexpr Judged kTooMany{.verdict = Verdict::refused, .wait = 60s},
    kRefusedContent{.verdict = Verdict::message_refused};
constexpr auto kResultCodes = std::to_array<ResultCode>({
    {MessageForm::dingtalk, 130101, kTooMany},
    {MessageForm::dingtalk, 410100, kTooMany},
    {MessageForm::dingtalk, 430101, kRefusedContent},  // a link
    {MessageForm::dingtalk, 430102, kRefusedContent},  // the text
    {MessageForm::dingtalk, 430104, kRefusedContent},
    {MessageForm::wecom, 45009, kTooMany},
    {MessageForm::wecom, 40058, kRefusedContent},
    {MessageForm::feishu, 11232, kTooMany},
    // "Bad Request" for an invalid message, but also "too many request".
    {MessageForm::feishu, 9499, {.verdict = Verdict::message_refused, .wait = 60s}},
});

Judged judge_status(const OutgoingAnswer& answer) {
  if (answer.good()) return {.verdict = Verdict::accepted};
  const bool of_message = answer.status == 400 || answer.status == 413 || answer.status == 422;
  return {.verdict = of_message ? Verdict::message_refused : Verdict::refused, .wait = answer.retry_after};
}

}  // namespace

FormLimits limits_of(MessageForm form) noexcept {
  constexpr std::size_t kCommits = 10;
  switch (form) {
    case MessageForm::webhook:
      return {};
    case MessageForm::slack:
    case MessageForm::feishu:
      return {.commits = kCommits, .apart = 1s};
    case MessageForm::teams:  // 25 in 5 minutes; a workflow accepts more, but does not post them
      return {.commits = kCommits, .apart = 12s};
    case MessageForm::dingtalk:  // 20 a minute
    case MessageForm::wecom:
      return {.commits = kCommits, .apart = 3s};
    case MessageForm::email:
      return {.commits = kCommits, .apart = 10s};
    case MessageForm::spring_refresh:
    case MessageForm::spring_bus_refresh:
      break;
  }
  return {.commits = 1000};  // an application reads all changes at once
}

std::string slack_body(const Text& text, Language language) {
  // Slack allows 3000 characters in a section, and refuses messages with more than about 12,000 in all sections.
  constexpr std::size_t kLongestSection = 2900, kMax = 10'000;
  return fitted(text, kMax, language, [](const Text& it) {
    json::array blocks;
    for (const Entry& entry : it.entries) {
      std::string lines = fmt::format("*{}*", escaped_for_slack(entry.sentence));
      if (!entry.comment.empty()) lines += "\n>" + escaped_for_slack(entry.comment);
      for (const std::string& detail : entry.details)
        lines += "\n" + escaped_for_slack(detail);
      if (!entry.url.empty()) {
        const std::string link = fmt::format("\n<{}|{}>", entry.url, it.link);
        if (lines.size() + link.size() <= kLongestSection) lines += link;
      }
      if (lines.size() > kLongestSection) lines = fmt::format("*{}*", escaped_for_slack(entry.sentence));
      // Without `verbatim`, Slack converts names of channels and some mentions in the text of users.
      blocks.push_back(json::object{{"type", "section"},
                                    {"text", json::object{{"type", "mrkdwn"}, {"text", lines}, {"verbatim", true}}}});
    }
    return json::serialize(json::object{{"text", escaped_for_slack(it.title)}, {"blocks", std::move(blocks)}});
  });
}

std::string teams_body(const Text& text, Language language) {
  constexpr std::size_t kMax = 20'000;  // Teams allows 28 KB after its own conversion
  return fitted(text, kMax, language, [](const Text& it) {
    const auto run = [](std::string_view words, bool bold) -> json::object {
      // A TextRun shows plain text; a TextBlock would interpret Markdown.
      return {{"type", "RichTextBlock"},
              {"inlines", json::array{json::object{
                              {"type", "TextRun"}, {"text", words}, {"weight", bold ? "Bolder" : "Default"}}}}};
    };
    json::array body, actions;
    for (const Entry& entry : it.entries) {
      body.push_back(run(entry.sentence, true));
      if (!entry.comment.empty()) body.push_back(run(fmt::format("“{}”", entry.comment), false));
      for (const std::string& detail : entry.details)
        body.push_back(run(detail, false));
      // Buttons are below the whole text. With several entries, it would not be clear which one a button opens.
      if (!entry.url.empty() && it.entries.size() == 1)
        actions.push_back(json::object{{"type", "Action.OpenUrl"}, {"title", it.link}, {"url", entry.url}});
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

std::string dingtalk_body(const Text& text, Language language) {
  constexpr std::size_t kMax = 15'000;
  return fitted(text, kMax, language, [](const Text& it) {
    const std::string markdown =
        fmt::format("#### {}\n\n{}", plain_in_markdown("config-center"), markdown_of(it, "\n\n"));
    return json::serialize(
        json::object{{"msgtype", "markdown"}, {"markdown", json::object{{"title", it.title}, {"text", markdown}}}});
  });
}

std::string wecom_body(const Text& text, Language language) {
  constexpr std::size_t kMax = 4096;  // of the content
  const std::string content =
      fitted(text, kMax, language, [](const Text& it) { return "config-center\n" + markdown_of(it, "\n"); });
  return json::serialize(json::object{{"msgtype", "markdown"}, {"markdown", json::object{{"content", content}}}});
}

// The card has the JSON structure 1.0: clients of Feishu before 7.20 do not show cards with the structure 2.0.
std::string feishu_body(const Text& text, Language language, const FeishuSignature* signature) {
  constexpr std::size_t kMax = 18'000;  // 20 KB are allowed
  return fitted(text, kMax, language, [&](const Text& it) {
    json::array elements;
    for (const Entry& entry : it.entries) {
      elements.push_back(json::object{{"tag", "div"}, {"text", plain_text(lines_of(entry))}});
      if (entry.url.empty()) continue;
      elements.push_back(json::object{
          {"tag", "action"},
          {"actions",
           json::array{json::object{
               {"tag", "button"}, {"text", plain_text(it.link)}, {"type", "default"}, {"url", entry.url}}}}});
    }
    json::object body;
    if (signature != nullptr) {
      body["timestamp"] = signature->timestamp;
      body["sign"] = signature->sign;
    }
    body["msg_type"] = "interactive";
    body["card"] = json::object{{"config", json::object{{"wide_screen_mode", true}}},
                                {"header", json::object{{"title", plain_text(it.title)}, {"template", "blue"}}},
                                {"elements", std::move(elements)}};
    return json::serialize(body);
  });
}

std::string mail_text(const Text& text, Language language, const std::string& from, const std::string& to,
                      std::string_view id, Wall now) {
  constexpr std::size_t kMax = 100'000, kEncodedLine = 76;
  const std::string body = fitted(text, kMax, language, [](const Text& it) {
    std::string lines;
    for (const Entry& entry : it.entries) {
      if (!lines.empty()) lines += "\n\n";
      lines += lines_of(entry);
      if (!entry.url.empty()) lines += "\n" + entry.url;
    }
    return lines + "\n";
  });
  std::string out = fmt::format(
      "From: {}\r\nTo: {}\r\nSubject: {}\r\nDate: {}\r\nMessage-ID: <{}@config-center>\r\nAuto-Submitted: "
      "auto-generated\r\nMIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: "
      "base64\r\n\r\n",
      from, to, encoded_header(text.title), mail_date(now), id);
  const std::string encoded = to_base64(body);
  for (std::size_t at = 0; at < encoded.size(); at += kEncodedLine)
    out += encoded.substr(at, kEncodedLine) + "\r\n";
  return out;
}

Judged judge(MessageForm form, const OutgoingAnswer& answer) {
  const bool tells_code = form == MessageForm::dingtalk || form == MessageForm::wecom || form == MessageForm::feishu;
  if (!tells_code) return judge_status(answer);
  // These services put the result in the body, usually with the status 200.
  const auto code =
      form == MessageForm::feishu ? code_in(answer.body, {"code", "StatusCode"}) : code_in(answer.body, {"errcode"});
  if (answer.good() && code == 0) return {.verdict = Verdict::accepted};
  const auto known = std::ranges::find_if(
      kResultCodes, [&](const ResultCode& each) { return each.form == form && each.code == code; });
  if (known != kResultCodes.end()) return known->judged;
  return answer.good() ? Judged{.verdict = Verdict::refused} : judge_status(answer);
}

}  // namespace cc::notifications
