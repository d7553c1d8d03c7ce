#include "store/consensus/snapshot/snapshot_receiver.h"

#include <utility>

#include "base/check.h"
#include "store/consensus/logger.h"

namespace cc::consensus {

void SnapshotReceiver::start_without_file(Offer offer, const SnapshotReference& reference) {
  CHECK(!is_busy());
  current_ = Transfer{.offer = std::move(offer), .reference = reference, .verified = true};
}

Result<Path> SnapshotReceiver::start_fetch(Offer offer, const SnapshotReference& reference) {
  CHECK(!is_busy());
  TRYV(store_.check_free_space(reference.size_bytes));
  current_ = Transfer{.offer = std::move(offer), .reference = reference, .file = store_.make_fetch_path()};
  return current_->file;
}

void SnapshotReceiver::on_fetched(const Path& destination, Result<> result) {
  if (closing_ || !current_ || current_->file != destination) return store_.remove_fetched(destination);  // not needed any more
  if (!result) {
    log.warn("fetching a snapshot failed; the leader will offer it again", {{"reason", result.error()}});
    return current_.reset();
  }
  storage_.run_in_background([this] { current_->verify_result = store_.verify(current_->file, current_->reference); },
               [this] { on_verified(); });
}

void SnapshotReceiver::on_verified() {
  if (closing_) return;
  current_->verified = current_->verify_result.has_value();
  if (current_->verified) return;
  log.error("the fetched snapshot is damaged; it will be fetched again", {{"reason", current_->verify_result.error()}});
  drop();
}

std::optional<SnapshotReceiver::Offer> SnapshotReceiver::take_verified_offer() {
  if (!current_ || !current_->verified) return std::nullopt;
  return std::exchange(current_->offer, std::nullopt);
}

void SnapshotReceiver::drop() {
  if (current_ && !current_->file.empty()) store_.remove_fetched(current_->file);
  current_.reset();
}

Result<> SnapshotReceiver::install(SnapshotMetadata metadata, const SnapshotReference& reference) {
  CHECK(!storage_.is_saving_snapshot());
  if (!current_ || current_->reference.applied.index != reference.applied.index)
    return fail(Code::internal, "raft-rs wants a snapshot that was not fetched");
  if (!current_->file.empty()) TRYV(store_.commit_fetched(current_->file, current_->reference));
  current_->metadata = std::move(metadata);
  storage_.save_snapshot(*current_->metadata, current_->reference.encode(), 0);
  return {};
}

SnapshotReceiver::InstalledSnapshot SnapshotReceiver::finish() {
  CHECK(is_installing());
  InstalledSnapshot installed{.metadata = *std::move(current_->metadata), .reference = std::move(current_->reference)};
  current_.reset();
  return installed;
}

}  // namespace cc::consensus
