#include "store/consensus/snapshot/snapshot_receiver.h"

#include <utility>

#include "base/check.h"
#include "store/consensus/logger.h"

namespace cc::consensus {

void SnapshotReceiver::accept_metadata_only_offer(Offer offer, const SnapshotReference& reference) {
  CHECK(!is_busy());
  transfer_ = Transfer{.offer = std::move(offer), .reference = reference, .verified = true};
}

Result<Path> SnapshotReceiver::start_fetch(Offer offer, const SnapshotReference& reference) {
  CHECK(!is_busy());
  TRYV(store_.check_free_space(reference.size_bytes));
  transfer_ = Transfer{.offer = std::move(offer), .reference = reference, .file = store_.make_download_path()};
  return transfer_->file;
}

void SnapshotReceiver::on_fetched(const Path& destination, Result<> result) {
  if (closing_ || !transfer_ || transfer_->file != destination)
    return store_.remove_download(destination);  // not needed any more
  if (!result) {
    kLog.warn("fetching a snapshot failed; the leader will offer it again", {{"reason", result.error()}});
    return transfer_.reset();
  }
  storage_.run_in_background(
      [this] { transfer_->verify_result = store_.verify(transfer_->file, transfer_->reference); },
      [this] { on_verified(); });
}

void SnapshotReceiver::on_verified() {
  if (closing_) return;
  transfer_->verified = transfer_->verify_result.has_value();
  if (transfer_->verified) return;
  kLog.error("the fetched snapshot is corrupt; it will be fetched again",
             {{"reason", transfer_->verify_result.error()}});
  abort_transfer();
}

std::optional<SnapshotReceiver::Offer> SnapshotReceiver::take_verified_offer() {
  if (!transfer_ || !transfer_->verified) return std::nullopt;
  return std::exchange(transfer_->offer, std::nullopt);
}

void SnapshotReceiver::abort_transfer() {
  if (transfer_ && !transfer_->file.empty()) store_.remove_download(transfer_->file);
  transfer_.reset();
}

Result<> SnapshotReceiver::install(SnapshotMetadata metadata, const SnapshotReference& reference) {
  CHECK(!storage_.is_saving_snapshot());
  if (!transfer_ || transfer_->reference.last_applied.index != reference.last_applied.index)
    return fail(Code::internal, "raft-rs wants a snapshot that was not fetched");
  if (!transfer_->file.empty()) TRYV(store_.commit_download(transfer_->file, transfer_->reference));
  transfer_->metadata = std::move(metadata);
  storage_.save_snapshot(*transfer_->metadata, transfer_->reference.encode(), 0);
  return {};
}

SnapshotReceiver::InstalledSnapshot SnapshotReceiver::finish_install() {
  CHECK(is_installing());
  InstalledSnapshot installed{.metadata = *std::move(transfer_->metadata),
                              .reference = std::move(transfer_->reference)};
  transfer_.reset();
  return installed;
}

}  // namespace cc::consensus
