// Text that a program reports, such as the reason for a refusal, can quote anything that the program has read: programs
// do not write the error messages of their libraries. So it is as secret as what the program can read, whichever config
// it is filed under, unless the program says that it has removed its secrets (decision 0068).
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "model/types.h"

namespace cc::identity {
struct Caller;
}

namespace cc::service {

struct MergedInstance;
struct RequestContext;
struct ServiceContext;

struct ReportedText {
  // A part of the config tree that the reporter could read. An empty name matches anything.
  struct Scope {
    std::string environment{}, application{};
    bool can_reveal = true;
    auto operator<=>(const Scope&) const = default;
  };

  std::string text{};
  std::vector<Scope> reporter_scopes{};
  // For a stored text, the applications in `reporter_scopes` that had secrets when it was stored. It can outlive their
  // history.
  std::vector<Scope> secret_applications{};
  bool is_redacted = false;  // The reporter has removed every secret that it holds.
};
using ReportedTextPtr = std::shared_ptr<const ReportedText>;

// Makes `text` one short, printable line, and notes what `reporter` may read now. Returns null if `text` is blank.
ReportedTextPtr make_reported_text(const identity::Caller& reporter, std::string_view text, bool is_redacted);

// Returns true if a node that holds the secrets of `peer_environments` holds all that the text can quote.
bool can_send_to_peer(const ReportedText& text, std::span<const std::string> peer_environments);

// A reported text, and the content that it is about.
struct TextToReveal {
  ReportedTextPtr* text = nullptr;  // must not point to null
  std::string_view address;
  ReleaseNumber release_number = 0;
  std::string_view reporter_application{};  // empty if it is unknown
  bool is_part_of_change = false;           // of one that the caller may read
};
// Resets the texts that the caller may not see, and records a reveal for those that can quote a secret. To see one, the
// caller needs these permissions in each application that its reporter could read:
//
// * `reveal`, if the reporter had that too, and the application has or had a secret.
// * `read`, and `read_draft` if instances could read an unpublished edit. Every application reads the shared one, so
//   there they are needed only for a refusal of a shared config.
//
// A redacted text needs no `reveal`, unless the caller is anonymous. It is also shown to those who may read the drafts
// of its config, and to those who may read the change, if the config belongs to the reporter's own application.
Task<void> reveal_reported_texts(ServiceContext& services, const RequestContext& ctx, std::vector<TextToReveal> texts);
// Applies reveal_reported_texts() to the reasons of the refusals.
Task<void> reveal_refusal_reasons(ServiceContext& services, const RequestContext& ctx,
                                  std::span<MergedInstance* const> instances);

}  // namespace cc::service
