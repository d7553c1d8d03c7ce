#include "server/backup/backup.h"

#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "base/system/process.h"
#include "base/test_errors.h"
#include "server/backup/encrypted_file.h"
#include "server/backup/local_storage.h"
#include "store/proto/command.pb.h"
#include "store/state/state.h"

namespace cc::backup {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

constexpr std::string_view kKey = "the encryption key of an installation, long enough";

class BackupTest : public testing::Test {
 protected:
  BackupTest() {
    state_ = state::State::open(state_file_).value();
    log::Command first;
    first.set_request_id("first");
    first.mutable_initialize_cluster()->set_cluster_id("01J0000000000000000000CLUS");
    first.mutable_initialize_cluster()->add_environments("dev");
    first.mutable_initialize_cluster()->set_admin_name("admin");
    apply(first);
    for (int i = 0; i < 20; ++i)
      publish("config-" + std::to_string(i), random_bytes(1000));
  }

  void publish(const std::string& name, const std::string& content) {
    log::Command command;
    command.set_request_id(name);
    auto& item = *command.mutable_publish_configs()->add_configs();
    item.mutable_address()->set_environment("dev");
    item.mutable_address()->set_application("shop");
    item.mutable_address()->set_cluster("default");
    item.mutable_address()->set_name(name);
    item.set_format("text");
    item.set_content(content);
    apply(command);
  }
  void apply(const log::Command& command) {
    ASSERT_TRUE(state_->apply(state_->applied_position().applied_index + 1, command.SerializeAsString()));
    ASSERT_TRUE(state_->commit());
  }
  Result<CreateBackupResult> create_test_backup(const Path& to, std::string_view key = kKey) {
    return create_backup({.state_file = state_file_, .scratch_dir = scratch_, .node_id = 7}, to, key,
                         Timestamp(std::chrono::hours(24)));
  }
  Result<Manifest> verified(const Path& file, VerifyLevel level = VerifyLevel::rows, std::string_view key = kKey) {
    return verify_backup(make_local_file_ref(file), key, level, scratch_);
  }
  // Creates a backup with a history, and includes `dump` if it is not empty.
  Result<CreateBackupResult> backed_up_with(ArchiveSummary history, const std::string& dump = {},
                                            std::string_view key = kKey) {
    std::filesystem::remove(file_);
    const auto callback = [&](const Path&, const Path& to) -> Result<ArchiveSummary> {
      if (!dump.empty()) TRYV(write_file(to, dump));
      return history;
    };
    return create_backup(
        {.state_file = state_file_, .scratch_dir = scratch_, .node_id = 7, .write_archive_dump = callback}, file_, key,
        Timestamp());
  }
  // Packs a tar with these names and adds the checksum of an unencrypted backup.
  void pack_by_hand(const std::vector<std::string>& names) {
    std::vector<std::string> words{"tar", "--zstd", "-cf", "by-hand.tar.zst", "-C", directory_.path().string()};
    words[3] = (directory_.path() / words[3]).string();
    words.insert(words.end(), names.begin(), names.end());
    ASSERT_TRUE(run_process(words, "", {})->succeeded());
    std::filesystem::remove(file_);
    EncryptedFileWriter writer = EncryptedFileWriter::create(file_, "").value();
    ASSERT_TRUE(writer.write(read_file(words[3]).value()));
    ASSERT_TRUE(writer.finish());
  }
  std::vector<std::string> files() const {
    std::vector<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(directory_.path() / "backups"))
      names.push_back(entry.path().filename().string());
    return names;
  }

  TempDirectory directory_;
  Path state_file_ = directory_.path() / "state.db", scratch_ = directory_.path() / "scratch";
  Path file_ = directory_.path() / "backups" / "one.ccbackup";
  bool created_ = make_directories(directory_.path() / "backups").has_value();
  std::unique_ptr<state::State> state_;
};

TEST_F(BackupTest, HasAManifestOfItsContents) {
  const auto created = create_test_backup(file_);
  ASSERT_TRUE(created) << created.error().message;
  const Manifest manifest = read_manifest(make_local_file_ref(file_), kKey).value();
  EXPECT_EQ(manifest.state_summary.config_count, 20u);
  EXPECT_EQ(manifest.state_summary.position.revision, 21u);
  EXPECT_EQ(manifest.state_summary.position.cluster_id, "01J0000000000000000000CLUS");
  EXPECT_EQ(manifest.node_id, 7);
  EXPECT_EQ(manifest.backup_name(), "19700102T000000Z-r21");
  EXPECT_EQ(created->size_bytes, std::filesystem::file_size(file_));
}

TEST_F(BackupTest, ChoosesItsNameInADirectory) {
  const auto created = create_test_backup(directory_.path() / "backups");
  ASSERT_TRUE(created) << created.error().message;
  EXPECT_THAT(files(), ElementsAre("19700102T000000Z-r21.ccbackup"));
  EXPECT_EQ(create_test_backup(directory_.path() / "backups").error().code, Code::already_exists)
      << "it overwrites nothing";
}

TEST_F(BackupTest, IsWrittenToAStorage) {
  const auto storage = make_local_storage(directory_.path() / "backups");
  const CreateBackupOptions source{.state_file = state_file_, .scratch_dir = scratch_};
  const auto created = create_backup(source, storage, kKey, Timestamp());
  ASSERT_TRUE(created) << created.error().message;
  EXPECT_THAT(files(), ElementsAre("19700101T000000Z-r21.ccbackup"));
  EXPECT_TRUE(verify_backup(created->file, kKey, VerifyLevel::rows, scratch_));
  EXPECT_FALSE(std::filesystem::exists(scratch_));
  EXPECT_EQ(create_backup(source, storage, kKey, Timestamp()).error().code, Code::already_exists);
}

TEST_F(BackupTest, RemovesTheFilesOfAKilledBackup) {
  const Path killed = scratch_ / "config-center-backup-0123456789ab", other = scratch_ / "backup-2026-11";
  for (const Path& path : {killed, other}) {
    ASSERT_TRUE(make_directories(path));
    std::ofstream(path / "state.db") << "half of a state";
  }
  std::ofstream(scratch_ / "of-another-user") << "stays";
  ASSERT_TRUE(create_test_backup(file_));
  EXPECT_FALSE(std::filesystem::exists(killed));
  EXPECT_TRUE(std::filesystem::exists(other / "state.db")) << "of another program";
  EXPECT_TRUE(std::filesystem::exists(scratch_ / "of-another-user"));
}

TEST_F(BackupTest, RestoresTheState) {
  ASSERT_TRUE(create_test_backup(file_));
  const std::string then = state_->compute_checksum().value();
  publish("later", "later");
  const Path copy = directory_.path() / "copy.db";
  ASSERT_TRUE(extract_backup(make_local_file_ref(file_), kKey, copy));
  EXPECT_EQ(state::State::open(copy).value()->compute_checksum().value(), then);
}

TEST_F(BackupTest, LeavesNoTemporaryFiles) {
  ASSERT_TRUE(create_test_backup(file_));
  ASSERT_TRUE(verified(file_));
  EXPECT_FALSE(std::filesystem::exists(scratch_));
  EXPECT_THAT(files(), ElementsAre("one.ccbackup"));
}

TEST_F(BackupTest, LeavesNoFilesWhenItIsStopped) {
  for (const bool immediately : {true, false}) {
    std::stop_source stop;
    if (immediately) stop.request_stop();
    const auto stop_while_packing = [&](std::uint64_t, std::uint64_t) { stop.request_stop(); };
    const auto created = create_backup({.state_file = state_file_, .scratch_dir = scratch_, .stop = stop.get_token()},
                                       file_, kKey, Timestamp(), stop_while_packing);
    ASSERT_FALSE(created);
    EXPECT_EQ(created.error().code, Code::unavailable);
    EXPECT_THAT(files(), IsEmpty());
    EXPECT_FALSE(std::filesystem::exists(scratch_));
  }
}

TEST_F(BackupTest, StopsTheVerification) {
  ASSERT_TRUE(create_test_backup(file_));
  std::stop_source stop;
  const auto stop_while_reading = [&](std::uint64_t, std::uint64_t) { stop.request_stop(); };
  const auto rows = verify_backup(make_local_file_ref(file_), kKey, VerifyLevel::rows, scratch_, stop_while_reading, {},
                                  stop.get_token());
  ASSERT_FALSE(rows);
  EXPECT_EQ(rows.error().code, Code::unavailable);
  const StorageFileRef in_storage{make_local_storage(file_.parent_path(), stop.get_token()), file_.filename().string()};
  EXPECT_EQ(verify_backup(in_storage, kKey, VerifyLevel::checksums, scratch_).error().code, Code::unavailable);
  EXPECT_FALSE(std::filesystem::exists(scratch_));
}

TEST_F(BackupTest, NeedsItsEncryptionKey) {
  ASSERT_TRUE(create_test_backup(file_));
  EXPECT_THAT(verified(file_, VerifyLevel::checksums, "another key").error(),
              HasReason("backup_encrypted_with_other_key"));
  EXPECT_THAT(verified(file_, VerifyLevel::checksums, "").error(), HasReason("backup_encrypted"));
}

TEST_F(BackupTest, IsAnOrdinaryTarWithoutEncryption) {
  ASSERT_TRUE(create_test_backup(file_, ""));
  ASSERT_TRUE(verified(file_, VerifyLevel::rows, ""));
  const auto listed = run_process({"tar", "--zstd", "-tf", file_.string()}, "", {});
  ASSERT_TRUE(listed) << listed.error().message;
  EXPECT_EQ(listed->stdout_text, "manifest.json\nstate.db\n");
}

// Testing every byte would take minutes: tests some bytes of each part, and all bytes at the beginning and the end.
TEST_F(BackupTest, DetectsAnyChangedByte) {
  for (const std::string_view key : {kKey, std::string_view()}) {
    std::filesystem::remove(file_);
    ASSERT_TRUE(create_test_backup(file_, key));
    const std::string good = read_file(file_).value();
    ASSERT_GT(good.size(), 1000u);
    for (std::size_t at = 0; at < good.size(); at += at < 200 || at + 200 > good.size() ? 1 : 97) {
      std::string bad = good;
      bad[at] = static_cast<char>(bad[at] ^ 0x10);
      std::ofstream(file_, std::ios::binary) << bad;
      ASSERT_FALSE(verified(file_, VerifyLevel::checksums, key)) << "byte " << at << " of " << good.size();
      const Path copy = directory_.path() / "copy.db";
      ASSERT_FALSE(extract_backup(make_local_file_ref(file_), key, copy));
      ASSERT_FALSE(std::filesystem::exists(copy)) << "nothing of it is used";
    }
  }
}

TEST_F(BackupTest, DetectsATruncatedFile) {
  for (const std::string_view key : {kKey, std::string_view()}) {
    std::filesystem::remove(file_);
    ASSERT_TRUE(create_test_backup(file_, key));
    const auto size = std::filesystem::file_size(file_);
    for (const std::uintmax_t left : {size - 1, size - 40, size / 2, std::uintmax_t{60}, std::uintmax_t{0}}) {
      std::filesystem::resize_file(file_, left);
      EXPECT_FALSE(verified(file_, VerifyLevel::checksums, key)) << left;
    }
  }
}

TEST_F(BackupTest, RejectsNewerFormats) {
  Manifest manifest{.format_version = kFormatVersion + 1, .product_version = "9.9.9"};
  EXPECT_THAT(Manifest::decode(manifest.encode()).error(), HasReason("backup_too_new", {{"version", "9.9.9"}}));
  manifest.format_version = kFormatVersion;
  manifest.state_summary.schema_version = 999;
  EXPECT_EQ(Manifest::decode(manifest.encode()).error().code, Code::invalid_argument);
}

const ArchiveSummary kSomewhere{.hosts = "db1,db2",
                                .database = "history",
                                .port = 5432,
                                .revision = 20,
                                .last_release_id = 19,
                                .last_audit_id = 18};

TEST_F(BackupTest, RecordsWhereTheArchiveIsAndItsPosition) {
  ASSERT_TRUE(backed_up_with(kSomewhere));
  const Manifest manifest = verified(file_).value();
  ASSERT_TRUE(manifest.archive);
  EXPECT_FALSE(manifest.archive->has_dump());
  EXPECT_EQ(manifest.archive->hosts, "db1,db2");
  EXPECT_EQ(manifest.archive->port, 5432);
  EXPECT_EQ(manifest.archive->database, "history");
  EXPECT_EQ(manifest.archive->revision, 20u);
  EXPECT_EQ(manifest.archive->last_release_id, 19u);
  EXPECT_EQ(manifest.archive->last_audit_id, 18u);
  EXPECT_EQ(extract_archive_dump(make_local_file_ref(file_), kKey, directory_.path() / "dump").error().code,
            Code::not_found);
  EXPECT_FALSE(std::filesystem::exists(directory_.path() / "dump"));
}

TEST_F(BackupTest, RecordsWhyThePositionOfTheArchiveIsUnknown) {
  ASSERT_TRUE(
      backed_up_with({.hosts = "db1", .database = "history", .port = 5432, .position_read_error = "does not answer"}));
  EXPECT_EQ(verified(file_).value().archive->position_read_error, "does not answer");
}

TEST_F(BackupTest, FailsIfItsArchiveCannotBeDumped) {
  const auto callback = [](const Path&, const Path&) {
    return Result<ArchiveSummary>(fail(Code::unavailable, "no database"));
  };
  const auto created = create_backup(
      {.state_file = state_file_, .scratch_dir = scratch_, .write_archive_dump = callback}, file_, kKey, Timestamp());
  EXPECT_THAT(created.error().message, HasSubstr("no database"));
  EXPECT_THAT(files(), IsEmpty());
  EXPECT_FALSE(std::filesystem::exists(scratch_));
}

TEST_F(BackupTest, ContainsTheDumpOfTheArchive) {
  const std::string dump = random_bytes(300'000);
  ASSERT_TRUE(backed_up_with(kSomewhere, dump));
  std::string read;
  const auto callback = [&](const Manifest&, const Path& file) -> Result<> {
    read = read_file(file).value();
    return {};
  };
  const Manifest manifest =
      verify_backup(make_local_file_ref(file_), kKey, VerifyLevel::rows, scratch_, {}, callback).value();
  EXPECT_EQ(read, dump);
  EXPECT_EQ(manifest.archive->dump_bytes, dump.size());
  EXPECT_EQ(manifest.archive->dump_sha256, sha256_hex(dump));
  const Path state = directory_.path() / "copy.db", beside = directory_.path() / "dump";
  ASSERT_TRUE(extract_backup(make_local_file_ref(file_), kKey, state, {}, beside));
  EXPECT_EQ(read_file(beside).value(), dump);
  EXPECT_EQ(state::State::open(state).value()->compute_checksum().value(), state_->compute_checksum().value());
  std::filesystem::remove(beside);
  ASSERT_TRUE(extract_archive_dump(make_local_file_ref(file_), kKey, beside));
  EXPECT_EQ(read_file(beside).value(), dump);
  EXPECT_FALSE(std::filesystem::exists(scratch_));
}

TEST_F(BackupTest, FailsVerificationIfTheDumpIsInvalid) {
  ASSERT_TRUE(backed_up_with(kSomewhere, "a dump"));
  const auto refuse = [](const Manifest&, const Path&) { return Result<>(fail(Code::corruption, "no dump")); };
  EXPECT_EQ(verify_backup(make_local_file_ref(file_), kKey, VerifyLevel::rows, scratch_, {}, refuse).error().message,
            "no dump");
  EXPECT_TRUE(verify_backup(make_local_file_ref(file_), kKey, VerifyLevel::checksums, scratch_, {}, refuse))
      << "it is not read";
}

TEST_F(BackupTest, DetectsAnyChangedByteOfTheDump) {
  for (const std::string_view key : {kKey, std::string_view()}) {
    ASSERT_TRUE(backed_up_with(kSomewhere, random_bytes(200'000), key));
    const std::string good = read_file(file_).value();
    for (std::size_t at = good.size() - 190'000; at < good.size() - 1000; at += 19'001) {
      std::string bad = good;
      bad[at] = static_cast<char>(bad[at] ^ 1);
      std::ofstream(file_, std::ios::binary) << bad;
      ASSERT_FALSE(verified(file_, VerifyLevel::checksums, key)) << at;
      ASSERT_FALSE(extract_archive_dump(make_local_file_ref(file_), key, directory_.path() / "dump"));
      ASSERT_FALSE(std::filesystem::exists(directory_.path() / "dump")) << "nothing of it is used";
    }
  }
}

TEST_F(BackupTest, RejectsFilesThatAreNotInTheManifest) {
  ASSERT_TRUE(backed_up_with(kSomewhere, "a dump", ""));
  ASSERT_TRUE(run_process({"tar", "--zstd", "-xf", file_.string(), "-C", directory_.path().string(), "manifest.json",
                           "archive.dump"},
                          "", {})
                  ->succeeded());
  ASSERT_TRUE(extract_backup(make_local_file_ref(file_), "", directory_.path() / "state.db.then"));
  state_.reset();
  std::filesystem::rename(directory_.path() / "state.db.then", state_file_);
  pack_by_hand({"manifest.json", "state.db", "archive.dump"});
  EXPECT_TRUE(verified(file_, VerifyLevel::checksums, "")) << "packed by hand it is as it was";
  pack_by_hand({"manifest.json", "state.db"});
  EXPECT_EQ(verified(file_, VerifyLevel::checksums, "").error().code, Code::corruption) << "its dump is missing";
  std::ofstream(directory_.path() / "other") << "something else";
  pack_by_hand({"manifest.json", "state.db", "archive.dump", "other"});
  EXPECT_THAT(verified(file_, VerifyLevel::checksums, "").error(), HasReason("corruption_extra_entry"));
  std::ofstream(directory_.path() / "archive.dump") << "A dump";
  pack_by_hand({"manifest.json", "state.db", "archive.dump"});
  EXPECT_THAT(verified(file_, VerifyLevel::checksums, "").error(), HasReason("corruption_dump"));
}

TEST_F(BackupTest, ContainsOnlyManifestAndStateWithoutAnArchive) {
  ASSERT_TRUE(create_test_backup(file_, ""));
  const auto listed = run_process({"tar", "--zstd", "-tf", file_.string()}, "", {});
  EXPECT_EQ(listed->stdout_text, "manifest.json\nstate.db\n");
  const Manifest manifest = verified(file_, VerifyLevel::rows, "").value();
  EXPECT_FALSE(manifest.archive);
  EXPECT_THAT(manifest.encode(), Not(HasSubstr("\"archive\"")));
}

TEST_F(BackupTest, RejectsOtherFiles) {
  std::ofstream(file_) << "something else";
  EXPECT_THAT(verified(file_).error(), HasReason("not_a_backup"));
  EXPECT_EQ(verified(directory_.path() / "nowhere").error().code, Code::not_found);
}

}  // namespace
}  // namespace cc::backup
