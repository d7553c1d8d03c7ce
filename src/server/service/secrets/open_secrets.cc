#include "server/service/secrets/open_secrets.h"

#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "documents/formats/format.h"
#include "model/sealed.h"
#include "server/service/checks/errors.h"
#include "server/service/checks/lint_and_schema_policy.h"
#include "server/service/cluster/record_reveals.h"
#include "server/service/context.h"
#include "server/service/secrets/errors.h"
#include "store/sealing/keyring.h"

namespace cc::service {
namespace {

struct SecretNote {
  identity::CallerPtr caller{};
  std::set<Reveal> opened{};         // by a user; for other callers no records are written
  std::vector<Reveal> unrecorded{};  // those of `opened` that are not on a disk yet
  std::string checked{};             // the hidden config that is being checked; "": none
  std::string refused{};             // a hidden config that was opened; "": none
  std::optional<Error> not_decrypted{};
  bool is_closed = false;
};

const std::string& mask_text() {
  static const std::string kText(kMask);
  return kText;
}

// Null if nothing is noted.
SecretNote* existing_note(const Call& call) {
  return std::any_cast<SecretNote>(call.note);
}

// Null for a job.
SecretNote* note_of(const Call& call) {
  if (call.note != nullptr && !call.note->has_value()) *call.note = SecretNote{};
  SecretNote* const note = existing_note(call);
  if (note != nullptr) note->caller = call.caller;
  return note;
}

bool has_records(const identity::Caller& caller) {
  return caller.kind == identity::Caller::Kind::user;
}

bool open_in(const Call& call, const KeyParts& place, std::string_view target, Version version) {
  if (!call.caller->may(Permission::reveal, place.environment, place.application)) return false;
  SecretNote* const note = note_of(call);
  if (note == nullptr || !has_records(*call.caller)) return true;
  Reveal reveal{.target = std::string(target), .version = version};
  if (note->is_closed) return note->opened.contains(reveal);
  if (note->opened.insert(reveal).second) note->unrecorded.push_back(std::move(reveal));
  return true;
}

bool needs_opening(const Release& release) {
  return release.is_guarded() && !is_masked(release);
}

bool note_not_served(const Call& call, const Release& release) {
  if (!is_sealed(release.content.unguarded())) return false;
  note_not_decrypted(call, sealing::not_served(release.key_text));
  return true;
}

bool was_opened(const std::any* any, const Release& release) {
  if (!needs_opening(release)) return true;
  if (is_sealed(release.content.unguarded())) return false;
  const auto* const note = std::any_cast<SecretNote>(any);
  return note != nullptr && note->caller->may(Permission::reveal, release.key.environment, release.key.application) &&
         (!has_records(*note->caller) || note->opened.contains(Reveal{release.key_text, release.version}));
}

}  // namespace

bool is_masked(const Release& release) {
  return release.secret && !release.deleted && release.sha256.empty() && release.content.unguarded() == kMask;
}

Result<> check_served(const Release& release) {
  if (!is_sealed(release.content.unguarded())) return {};
  return fail(sealing::not_served(release.key_text));
}

bool hides(const Call& call, const Release& release) {
  return release.is_guarded() &&
         !call.caller->may(Permission::reveal, release.key.environment, release.key.application);
}

const std::string& open_content(const Call& call, const Release& release) {
  if (!needs_opening(release)) return release.content.unguarded();
  if (note_not_served(call, release)) return mask_text();
  const bool can_record = call.note != nullptr || !has_records(*call.caller);
  if (can_record && try_open(call, release.key_text, release.version)) return release.content.unguarded();
  if (SecretNote* const note = note_of(call)) note->refused = release.key_text;
  return mask_text();
}

const std::string& opened_content(const std::any& note, const Release& release) {
  return was_opened(&note, release) ? release.content.unguarded() : mask_text();
}

const std::string& public_content(const Release& release) {
  return release.is_guarded() ? mask_text() : release.content.unguarded();
}

bool has_blank_content(const Release& release) {
  return is_blank_text(release.content.unguarded());
}

const std::string& open_for_check(const Call& call, const Release& release) {
  if (note_not_served(call, release)) return mask_text();
  if (needs_opening(release)) begin_check(call, release.key_text, release.version);
  return release.content.unguarded();
}

const std::string& open_for_check(const Call& call, const Release& release, ContentPolicy& policy) {
  if (note_not_served(call, release)) return mask_text();
  if (needs_opening(release)) {
    policy.secret = true;
    if (!try_open(call, release.key_text, release.version)) policy.hidden = true;
  }
  return release.content.unguarded();
}

void begin_check(const Call& call, std::string_view config, Version version) {
  if (try_open(call, config, version)) return;
  if (SecretNote* const note = note_of(call)) note->checked = config;
}

void end_check(const Call& call) {
  if (SecretNote* const note = existing_note(call)) note->checked.clear();
}

bool checks_hidden_content(const Call& call) {
  const SecretNote* const note = existing_note(call);
  return note != nullptr && !note->checked.empty();
}

bool try_open(const Call& call, std::string_view config, Version version) {
  return open_in(call, parts_of(config), config, version);
}

bool try_open_values(const Call& call, std::string_view environment, std::string_view application) {
  return open_in(call, {.environment = environment, .application = application, .cluster = {}, .name = {}},
                 fmt::format("{}/{}", environment, application), 0);
}

void note_private(const Call& call) {
  note_of(call);
}

void note_not_decrypted(const Call& call, Error error) {
  if (SecretNote* const note = note_of(call)) note->not_decrypted = std::move(error);
}

std::vector<std::string> opened_unpublished(const Call& call) {
  std::vector<std::string> configs;
  if (const SecretNote* const note = existing_note(call)) {
    for (const Reveal& each : note->opened) {
      if (each.version == 0) configs.push_back(each.target);
    }
  }
  return configs;
}

Task<Result<>> record_note(Context& context, const Call& call) {
  SecretNote* const note = existing_note(call);
  if (note == nullptr) co_return Result<>{};
  if (note->not_decrypted) co_return fail(Error(*note->not_decrypted));
  if (!note->refused.empty()) co_return fail(errors::SecretNotOpened{.key = note->refused});
  if (note->unrecorded.empty()) co_return Result<>{};
  // They stay after a failure: a handler could ignore it.
  CO_TRYV(co_await record_reveals(context, call, note->unrecorded));
  note->unrecorded.clear();
  co_return Result<>{};
}

Task<Result<>> close_note(Context& context, Call call, const Release* sent, bool is_invalid) {
  if (sent != nullptr) CO_TRYV(check_served(*sent));
  if (sent != nullptr && !was_opened(call.note, *sent)) co_return fail(errors::SecretNotOpened{.key = sent->key_text});
  SecretNote* const note = existing_note(call);
  if (note == nullptr) co_return Result<>{};
  note->is_closed = true;
  call.caller = note->caller;
  CO_TRYV(co_await record_note(context, call));
  if (is_invalid && !note->checked.empty())
    co_return fail(Error(errors::HiddenContentRefused{}).with_context(note->checked));
  co_return Result<>{};
}

}  // namespace cc::service
