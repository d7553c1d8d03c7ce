#include "store/consensus/snapshot/snapshot_receiver.h"

#include <utility>

#include "base/check.h"
#include "store/consensus/logger.h"

namespace cc::consensus {

void SnapshotReceiver::begin_without_file(Offer offer, const SnapshotReference& reference) {
  CHECK(!busy());
  current_ = InProgress{.offer = std::move(offer), .reference = reference, .verified = true};
}

Result<Path> SnapshotReceiver::begin_fetch(Offer offer, const SnapshotReference& reference) {
  CHECK(!busy());
  TRYV(store_.check_free_space(reference.bytes));
  current_ = InProgress{.offer = std::move(offer), .reference = reference, .file = store_.file_to_fetch()};
  return current_->file;
}

void SnapshotReceiver::fetched(const Path& into, Result<> how) {
  if (closing_ || !current_ || current_->file != into) return store_.remove_fetched(into);  // not needed any more
  if (!how) {
    log.warn("fetching a snapshot failed; the leader will offer it again", {{"reason", how.error()}});
    return current_.reset();
  }
  storage_.run([this] { current_->verdict = store_.verify(current_->file, current_->reference); },
               [this] { verification_ended(); });
}

void SnapshotReceiver::verification_ended() {
  if (closing_) return;
  current_->verified = current_->verdict.has_value();
  if (current_->verified) return;
  log.error("the fetched snapshot is damaged; it will be fetched again", {{"reason", current_->verdict.error()}});
  drop();
}

std::optional<SnapshotReceiver::Offer> SnapshotReceiver::take_verified() {
  if (!current_ || !current_->verified) return std::nullopt;
  return std::exchange(current_->offer, std::nullopt);
}

void SnapshotReceiver::drop() {
  if (current_ && !current_->file.empty()) store_.remove_fetched(current_->file);
  current_.reset();
}

Result<> SnapshotReceiver::install(SnapshotPoint point, const SnapshotReference& reference) {
  CHECK(!storage_.putting());
  if (!current_ || current_->reference.applied.index != reference.applied.index)
    return fail(Code::internal, "raft-rs wants a snapshot that was not fetched");
  if (!current_->file.empty()) TRYV(store_.keep_fetched(current_->file, current_->reference));
  current_->point = std::move(point);
  storage_.put_snapshot(*current_->point, current_->reference.encode(), 0);
  return {};
}

SnapshotReceiver::Installed SnapshotReceiver::finish() {
  CHECK(installing());
  Installed installed{.point = *std::move(current_->point), .reference = std::move(current_->reference)};
  current_.reset();
  return installed;
}

}  // namespace cc::consensus
