#include "client/importers/verification/ask.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <mutex>
#include <optional>
#include <set>
#include <thread>
#include <utility>

namespace cc::verification {
namespace {

constexpr int kAttemptsWhileLimited = 60;
constexpr std::chrono::milliseconds kPauseWhileLimited{500};

// Both servers may limit the rate of requests.
Result<http::ClientResponse> within_rate_limit(const std::function<Result<http::ClientResponse>()>& send) {
  for (int attempt = 1;; ++attempt) {
    TRY(http::ClientResponse response, send());
    if (response.status != 429) return response;
    if (attempt == kAttemptsWhileLimited) return fail(http::error_of(response));
    std::this_thread::sleep_for(kPauseWhileLimited);
  }
}

void append(Headers& headers, const Headers& more) {
  headers.insert(headers.end(), more.begin(), more.end());
}

// Only the status, because the body of an error may quote a config.
Finding failure_of(Finding::Kind kind, const http::ClientResponse& response) {
  return {.request = {}, .kind = kind, .detail = std::to_string(response.status)};
}

Finding refusal_of(const Credential& credential) {
  return {.request = {},
          .kind = credential.name.empty() ? Finding::Kind::anonymous_refused : Finding::Kind::credential_refused,
          .detail = credential.name};
}

class Asker {
 public:
  Asker(const Scope& scope, const Survey& survey, const std::vector<NewServer>& new_servers, const Sign& sign)
      : scope_(scope), survey_(survey), new_servers_(new_servers), sign_(sign) {
    if (survey.old_server) old_servers_ = connections_to(*survey.old_server);
  }

  Result<Answers> compare_access(const Question& question, std::size_t thread) {
    using enum Finding::Kind;
    const auto is_answer = [](const auto& each) {
      return each.status == 200 || each.status == 404 || is_refusal(each);
    };
    TRY(const http::ClientResponse before, ask_old(question, thread));
    if (!is_answer(before)) return Answers{.findings = {failure_of(old_server_failed, before)}};
    TRY(const http::ClientResponse now, ask_new(question, question.credential.get(), thread));
    if (!is_answer(now)) return Answers{.findings = {failure_of(new_server_failed, now)}};
    if (is_refusal(before) && now.status == 200)
      return Answers{.findings = {{.request = {}, .kind = open, .detail = question.credential->name}}};
    if (!is_refusal(before) && is_refusal(now) && !scope_.new_keys.contains(question.application))
      return Answers{.findings = {refusal_of(*question.credential)}};
    return Answers{};
  }

  Result<Answers> compare_content(const Question& question, std::size_t thread) {
    std::optional<Content> before;
    if (question.known) {
      before = question.known();
    } else {
      TRY(const http::ClientResponse response, ask_old(question, thread));
      before = content_of(question.form, response);
      if (!before) return Answers{.findings = {failure_of(Finding::Kind::old_server_failed, response)}};
    }
    Answers out{.contents = before->exists ? 1u : 0u,
                .keys = question.form == Form::consul_entry ? 0 : before->keys.size()};
    TRY(const http::ClientResponse response, read_here(question, thread, out.findings));
    if (const std::optional<Content> now = content_of(question.form, response)) {
      std::ranges::move(compare(*before, *now), std::back_inserter(out.findings));
    } else {
      out.findings.push_back(failure_of(Finding::Kind::new_server_failed, response));
    }
    return out;
  }

 private:
  // As the client. If it is refused, as the user, so that one run shows all differences.
  Result<http::ClientResponse> read_here(const Question& question, std::size_t thread, std::vector<Finding>& findings) {
    const std::optional<Credential> credential = credential_here(question);
    if (credential && !was_refused(question)) {
      TRY(http::ClientResponse response, ask_new(question, &*credential, thread));
      if (!is_refusal(response)) return response;
      const std::scoped_lock lock(mutex_);
      if (refused_.emplace(question.application, question.secret_here).second)
        findings.push_back(refusal_of(*credential));
    }
    return ask_new(question, nullptr, thread);
  }

  // Each refusal is an audit record, so an application is not refused again for each of its configs.
  bool was_refused(const Question& question) {
    const std::scoped_lock lock(mutex_);
    return refused_.contains({question.application, question.secret_here});
  }

  std::optional<Credential> credential_here(const Question& question) const {
    const auto key = scope_.new_keys.find(question.application);
    if (key == scope_.new_keys.end()) return question.credential ? std::optional(*question.credential) : std::nullopt;
    if (question.new_target.starts_with("/apollo/"))
      return Credential{.name = key->first, .apollo_secret = key->second};
    return Credential{.name = key->first, .new_headers = {{"Authorization", "Bearer " + key->second}}};
  }

  Result<http::ClientResponse> ask_old(const Question& question, std::size_t thread) {
    Server& server = old_servers_[thread];
    const Credential* const credential = question.credential.get();
    Headers headers = question.old_headers;
    append(headers, credential != nullptr ? credential->old_headers : survey_.old_login);
    if (credential != nullptr && !credential->apollo_secret.empty())
      append(headers, sign_(question.application, credential->apollo_secret, server.base() + question.old_target));
    return within_rate_limit([&] { return server.send("GET", question.old_target, {}, headers); });
  }

  Result<http::ClientResponse> ask_new(const Question& question, const Credential* credential, std::size_t thread) {
    http::ClientRequest request{.target = question.new_target, .headers = question.new_headers, .body = {}};
    if (credential == nullptr) return within_rate_limit([&] { return new_servers_[thread].as_user(request); });
    append(request.headers, credential->new_headers);
    if (!credential->apollo_secret.empty())
      append(request.headers, sign_(question.application, credential->apollo_secret, question.new_target));
    return within_rate_limit([&] { return new_servers_[thread].as_client(request); });
  }

  const Scope& scope_;
  const Survey& survey_;
  const std::vector<NewServer>& new_servers_;
  const Sign& sign_;
  std::vector<Server> old_servers_;
  std::mutex mutex_;
  std::set<std::pair<std::string, bool>> refused_;  // applications, and whether it was for a secret config
};

// If the plain read of a config differs, its variants differ for the same cause, and are left out.
Answers combine(const std::vector<Question>& questions, std::vector<Answers> answers) {
  Strings different;
  for (std::size_t index = 0; index < questions.size(); ++index) {
    if (questions[index].variant == Variant::plain &&
        std::ranges::any_of(answers[index].findings, &Finding::is_about_content))
      different.insert(questions[index].config);
  }
  Answers all;
  for (std::size_t index = 0; index < questions.size(); ++index) {
    const Question& question = questions[index];
    all.contents += answers[index].contents;
    all.keys += answers[index].keys;
    for (Finding& each : answers[index].findings) {
      if (each.is_about_content()) each.variant = question.variant;
      if (each.variant != Variant::plain && different.contains(question.config)) continue;
      each.request = question.name;
      each.application = question.application;
      all.findings.push_back(std::move(each));
    }
  }
  return all;
}

}  // namespace

Result<Answers> ask(const Scope& scope, const Survey& survey, const std::vector<NewServer>& new_servers,
                    const Sign& sign, const std::function<void()>& on_answer) {
  Asker asker(scope, survey, new_servers, sign);
  std::vector<Answers> answers(survey.questions.size());
  std::mutex progress;
  const auto ask_one = [&](std::size_t index, std::size_t thread) -> Result<> {
    const Question& question = survey.questions[index];
    TRY(answers[index],
        question.only_access ? asker.compare_access(question, thread) : asker.compare_content(question, thread));
    const std::scoped_lock lock(progress);
    on_answer();
    return {};
  };
  TRYV(importers::for_each_index(answers.size(), ask_one));
  return combine(survey.questions, std::move(answers));
}

}  // namespace cc::verification
