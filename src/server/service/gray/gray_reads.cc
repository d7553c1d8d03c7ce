#include "server/service/gray/gray_reads.h"

#include <chrono>
#include <cstddef>

#include "base/crypto/crypto.h"
#include "base/result.h"
#include "model/gray.h"
#include "server/service/configs/command_conversion.h"
#include "store/proto/command.pb.h"

namespace cc::service {

void GrayReads::note_gray(consensus::Log& log, const Clock& clock, const Release& release) {
  constexpr std::size_t kMaxRemembered = 10'000;
  constexpr std::chrono::seconds kRetryAfter{10}, kTimeout{60};
  if (!is_given(release)) return;  // a user looks at the gray release, or the instance gets only a mask
  const Mono now = clock.now();
  const auto known = proposed_.find(std::tie(release.revision, release.key_text, release.gray_name));
  if (known != proposed_.end() && (!known->second.failed->load() || now - known->second.time < kRetryAfter)) return;
  if (proposed_.size() >= kMaxRemembered) proposed_.clear();
  const auto failed = std::make_shared<std::atomic<bool>>(false);
  proposed_[std::make_tuple(release.revision, release.key_text, release.gray_name)] =
      Proposal{.time = now, .failed = failed};

  cc::log::Command command;
  command.set_request_id(random_id());
  command.set_time_ms(clock.wall().time_since_epoch().count());
  command.set_actor("system");
  cc::log::RecordGrayRead& what = *command.mutable_record_gray_read();
  put(ConfigKey::of(parts_of(release.key_text)), *what.mutable_key());
  what.set_name(release.gray_name);
  what.set_revision(release.revision);
  log.propose(command.SerializeAsString(), kTimeout,
              [failed](const Result<std::string>& answer) { failed->store(!answer.has_value()); });
}

}  // namespace cc::service
