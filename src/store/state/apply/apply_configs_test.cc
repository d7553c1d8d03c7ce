#include "base/text/text.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class Configs : public StateTest {};

TEST_F(Configs, PublishCreatesAndReturnsVersion1) {
  const Revision before = revision();
  auto command = commands.publish(kTestConfigAddress, "pool: 10\n");
  command.mutable_publish_configs()->set_comment("first");
  const auto outcome = run_ok(command);

  ASSERT_EQ(outcome.published_size(), 1);
  const auto& published = outcome.published(0);
  EXPECT_EQ(published.address(), kTestConfigAddress);
  EXPECT_EQ(published.release_number(), 1);
  EXPECT_EQ(published.revision(), before + 1);
  EXPECT_EQ(published.md5(), md5_hex("pool: 10\n"));
  EXPECT_EQ(published.sha256(), sha256_hex("pool: 10\n"));
  EXPECT_EQ(published.format(), "yaml");
  EXPECT_EQ(published.size(), 9);
  EXPECT_EQ(outcome.revision(), before + 1);
  EXPECT_TRUE(outcome.created());

  const auto stored = find_release(kTestConfigAddress);
  ASSERT_TRUE(stored);
  EXPECT_EQ(stored->address, make_address(kTestConfigAddress));
  EXPECT_EQ(stored->content.unchecked_bytes(), "pool: 10\n");
  EXPECT_EQ(stored->format, ConfigFormat::yaml);
  EXPECT_EQ(stored->author, "wang");
  EXPECT_EQ(stored->comment, "first");
  EXPECT_EQ(stored->etag, "\"" + std::to_string(before + 1) + "\"");
  EXPECT_EQ(stored->published_at.time_since_epoch().count(), command.time_ms());
}

TEST_F(Configs, PublishIncrementsVersionAndRevisionAndRaisesAnEvent) {
  apply(commands.publish(kTestConfigAddress, "a: 1\n"));
  apply(commands.publish(kTestConfigAddress, "a: 2\n"));
  apply(commands.publish("dev/shop/default/b.txt", "x", "text"));
  const ChangeSet changes = commit();
  ASSERT_THAT(changes.events, SizeIs(3));
  EXPECT_EQ(changes.events[0].release->number, 1);
  EXPECT_EQ(changes.events[1].release->number, 2);
  EXPECT_EQ(changes.events[1].revision, changes.events[0].revision + 1);
  EXPECT_EQ(changes.events[2].revision, changes.events[1].revision + 1);
  EXPECT_EQ(changes.revision, changes.events[2].revision);
  EXPECT_FALSE(changes.identity_changed);
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 2\n");
}

TEST_F(Configs, PublishKeepsAnyBytes) {
  std::string bytes;
  for (int i = 0; i < 256; ++i)
    bytes += static_cast<char>(i);
  for (const std::string& content : {std::string(), std::string("\0", 1), bytes, std::string(1 << 20, 'x')}) {
    run_ok(commands.publish(kTestConfigAddress, content, "text"));
    EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), content);
  }
}

TEST_F(Configs, PublishCreatesTheApplicationAndTheCluster) {
  run_ok(commands.publish("prod/new-shop/beijing/a.txt", "x", "text"));
  EXPECT_TRUE(queries.get_application("new-shop"));
  const auto clusters = queries.list_clusters("prod", "new-shop").value();
  ASSERT_THAT(clusters, SizeIs(1));
  EXPECT_EQ(clusters[0].name, "beijing");
  EXPECT_THAT(audit_records({.action = "application.create"}), SizeIs(1));
  EXPECT_THAT(audit_records({.action = "cluster.create"}), SizeIs(1));
}

TEST_F(Configs, PublishDoesNotCreateAnEnvironment) {
  const auto outcome = run(commands.publish("pord/shop/default/a.txt", "x", "text"));
  EXPECT_THAT(outcome, IsRejected(Code::not_found));
  EXPECT_THAT(error_message(outcome), HasSubstr("dev, prod, staging"));
  EXPECT_THAT(releases(), IsEmpty());
}

TEST_F(Configs, PublishRejectsAnOutdatedRevision) {
  const auto first = run_ok(commands.publish(kTestConfigAddress, "a: 1\n")).revision();
  const auto second = run_ok(commands.publish(kTestConfigAddress, "a: 2\n")).revision();

  auto late = commands.publish(kTestConfigAddress, "a: 3\n");
  late.mutable_publish_configs()->mutable_configs(0)->mutable_expected()->set_revision(first);
  const auto outcome = run(late);
  EXPECT_THAT(outcome, IsRejected(Code::conflict));
  EXPECT_THAT(outcome.details(), HasSubstr("\"revision\":" + std::to_string(second)));
  EXPECT_EQ(outcome.revision(), second);
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 2\n");

  auto in_time = commands.publish(kTestConfigAddress, "a: 3\n");
  in_time.mutable_publish_configs()->mutable_configs(0)->mutable_expected()->set_revision(second);
  EXPECT_EQ(run_ok(in_time).published(0).release_number(), 3);
}

TEST_F(Configs, PublishAcceptsExpectedAbsenceBeforeTheFirstReleaseAndAfterADeletion) {
  const auto only_new = [&] {
    auto command = commands.publish(kTestConfigAddress, "a: 1\n");
    command.mutable_publish_configs()->mutable_configs(0)->mutable_expected()->set_revision(0);
    return command;
  };
  run_ok(only_new());
  EXPECT_THAT(run(only_new()), IsRejected(Code::conflict));
  run_ok(commands.delete_config(kTestConfigAddress));
  EXPECT_TRUE(run_ok(only_new()).created());
}

TEST_F(Configs, PublishOfSeveralConfigsIsOneRevision) {
  auto command = commands.publish(kTestConfigAddress, "a: 1\n");
  TestCommandFactory::add_config(*command.mutable_publish_configs(), "prod/shop/default/b.json", "{}", "json");
  TestCommandFactory::add_config(*command.mutable_publish_configs(), "prod/mail/default/c.yaml", "c: 1\n");
  command.mutable_publish_configs()->set_action("config.import");
  const Revision before = revision();
  const auto outcome = apply(command);
  EXPECT_EQ(outcome.published_size(), 3);
  const ChangeSet changes = commit();
  ASSERT_THAT(changes.events, SizeIs(3));
  for (const ConfigChangeEvent& event : changes.events)
    EXPECT_EQ(event.revision, before + 1);
  EXPECT_EQ(revision(), before + 1);
  EXPECT_THAT(audit_records({.action = "config.import"}), SizeIs(3));
}

TEST_F(Configs, PublishOfSeveralConfigsIsAtomic) {
  const auto was = revision();
  auto command = commands.publish(kTestConfigAddress, "a: 1\n");
  auto& last =
      TestCommandFactory::add_config(*command.mutable_publish_configs(), "prod/shop/default/b.json", "{}", "json");
  last.mutable_expected()->set_revision(77);
  const auto outcome = apply(command);
  EXPECT_THAT(outcome, IsRejected(Code::conflict));
  EXPECT_EQ(outcome.published_size(), 0);
  const ChangeSet changes = commit();
  EXPECT_THAT(changes.events, IsEmpty());
  EXPECT_EQ(revision(), was);
  EXPECT_THAT(releases(), IsEmpty());
  EXPECT_FALSE(queries.get_application("shop"));
}

TEST_F(Configs, PublishRejectsARepeatedKey) {
  auto command = commands.publish(kTestConfigAddress, "a: 1\n");
  TestCommandFactory::add_config(*command.mutable_publish_configs(), kTestConfigAddress, "a: 2\n");
  EXPECT_THAT(run(command), IsRejected(Code::invalid_argument));
}

TEST_F(Configs, ImportSkipsUnchangedConfigs) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const auto was = revision();
  auto command = commands.publish(kTestConfigAddress, "a: 1\n");
  command.mutable_publish_configs()->set_skip_unchanged(true);
  auto outcome = run_ok(command);
  EXPECT_TRUE(outcome.published(0).unchanged());
  EXPECT_EQ(outcome.published(0).release_number(), 1);
  EXPECT_EQ(outcome.revision(), was);
  EXPECT_EQ(revision(), was);

  command = commands.publish(kTestConfigAddress, "a: 1\n", "text");  // another format is a change
  command.mutable_publish_configs()->set_skip_unchanged(true);
  outcome = run_ok(command);
  EXPECT_FALSE(outcome.published(0).unchanged());
  EXPECT_EQ(outcome.published(0).release_number(), 2);
}

// After a change of the encryption key, the same content has other encrypted bytes.
TEST_F(Configs, SecretContentIsUnchangedAlsoIfItsEncryptedBytesDiffer) {
  auto first = commands.publish(kTestConfigAddress, "encrypted with the first key");
  first.mutable_publish_configs()->mutable_configs(0)->set_secret(true);
  run_ok(first);
  const auto publish_again = [&](bool skip_unchanged) {
    auto command = commands.publish(kTestConfigAddress, "encrypted with the second key");
    command.mutable_publish_configs()->set_skip_unchanged(skip_unchanged);
    command.mutable_publish_configs()->mutable_configs(0)->set_same_content_revision(
        find_release(kTestConfigAddress)->revision);
    return run_ok(command).published(0);
  };
  EXPECT_TRUE(publish_again(true).unchanged());
  EXPECT_EQ(publish_again(false).release_number(), 2);
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "encrypted with the second key")
      << "the release can be read";
}

TEST_F(Configs, PublishKeepsAConfigSecretUntilStatedOtherwise) {
  const auto publish = [&](std::optional<bool> secret) {
    auto command = commands.publish(kTestConfigAddress, "password: x\n");
    if (secret) command.mutable_publish_configs()->mutable_configs(0)->set_secret(*secret);
    run_ok(command);
    return find_release(kTestConfigAddress)->is_secret;
  };
  EXPECT_FALSE(publish({}));
  EXPECT_TRUE(publish(true));
  EXPECT_TRUE(publish({})) << "as it was";
  run_ok(commands.delete_config(kTestConfigAddress));
  EXPECT_TRUE(find_release(kTestConfigAddress)->is_secret) << "also of the tombstone";
  EXPECT_TRUE(publish({})) << "its new author may not know about the old one";
  EXPECT_FALSE(publish(false));

  // Versions 1 and 5 are not secret, versions 2 to 4 are secret.
  run_ok(commands.roll_back(kTestConfigAddress, 2));
  EXPECT_TRUE(find_release(kTestConfigAddress)->is_secret) << "what is gone back to is";
  run_ok(commands.roll_back(kTestConfigAddress, 1));
  EXPECT_TRUE(find_release(kTestConfigAddress)->is_secret) << "the config is";
  EXPECT_TRUE(queries.list_releases(make_address(kTestConfigAddress), {}).value().items.front().is_secret);
  EXPECT_FALSE(queries.list_releases(make_address(kTestConfigAddress), {}).value().items.back().is_secret);
}

TEST_F(Configs, ImportThatMakesAConfigSecretIsAChange) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const auto import = [&](bool secret) {
    auto command = commands.publish(kTestConfigAddress, "a: 1\n");
    command.mutable_publish_configs()->set_skip_unchanged(true);
    if (secret) command.mutable_publish_configs()->mutable_configs(0)->set_secret(true);
    return run_ok(command).published(0).release_number();
  };
  EXPECT_EQ(import(false), 1);
  EXPECT_EQ(import(true), 2);
  EXPECT_EQ(import(true), 2);
  EXPECT_EQ(import(false), 2);
}

TEST_F(Configs, EmptyImportChangesNothing) {
  auto command = commands.make_command();
  command.mutable_publish_configs();
  const auto was = revision();
  EXPECT_EQ(run_ok(command).revision(), was);
}

TEST_F(Configs, PublishingADraftUsesItsContentAndDeletesIt) {
  run_ok(commands.save_draft(kTestConfigAddress, "{}", "json"));
  const auto outcome = run_ok(commands.publish_draft(kTestConfigAddress, "{}", "json"));
  EXPECT_EQ(outcome.published(0).sha256(), sha256_hex("{}"));
  EXPECT_EQ(outcome.published(0).md5(), md5_hex("{}"));
  EXPECT_EQ(find_release(kTestConfigAddress)->format, ConfigFormat::json);
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "{}");
  EXPECT_EQ(queries.get_draft(make_address(kTestConfigAddress)).error().code, Code::not_found);
  EXPECT_THAT(run(commands.publish_draft(kTestConfigAddress, "{}", "json")), IsRejected(Code::not_found));
}

TEST_F(Configs, ReleaseNamesTheAuthorOfItsDraft) {
  const auto publish_draft = [&](const std::string& writer, const std::string& content) {
    auto saving = commands.save_draft(kTestConfigAddress, content);
    saving.set_actor(writer);
    run_ok(saving);
    auto publishing = commands.publish_draft(kTestConfigAddress, content);
    publishing.set_actor("lin");
    run_ok(publishing);
    return queries.list_releases(make_address(kTestConfigAddress), {}).value().items.front();
  };
  EXPECT_EQ(publish_draft("wang", "a: 1\n").draft_author, "wang");
  EXPECT_EQ(publish_draft("wang", "a: 2\n").author, "lin");
  EXPECT_EQ(publish_draft("lin", "a: 3\n").draft_author, "");
}

TEST_F(Configs, PublishingADraftRejectsUncheckedContent) {
  run_ok(commands.save_draft(kTestConfigAddress, "a: 1\n", "yaml"));
  EXPECT_THAT(run(commands.publish_draft(kTestConfigAddress, "a: 0\n", "yaml")), IsRejected(Code::conflict));
  run_ok(commands.save_draft(kTestConfigAddress, "a: 1\n", "json"));  // the same bytes, which were not parsed as JSON
  EXPECT_THAT(run(commands.publish_draft(kTestConfigAddress, "a: 1\n", "yaml")), IsRejected(Code::conflict));
  EXPECT_FALSE(find_release(kTestConfigAddress));
}

TEST_F(Configs, PublishingADraftCanBeLimitedToTheReviewedOne) {
  const Revision reviewed = run_ok(commands.save_draft(kTestConfigAddress, "a: 1\n")).revision();
  run_ok(commands.save_draft(kTestConfigAddress, "a: 2\n"));
  run_ok(commands.save_draft(kTestConfigAddress, "a: 1\n"));  // unchanged content, but saved again
  auto command = commands.publish_draft(kTestConfigAddress, "a: 1\n");
  auto& expected = *command.mutable_publish_configs()->mutable_configs(0)->mutable_expected_draft();
  expected.set_revision(reviewed);
  EXPECT_THAT(run(command), IsRejected(Code::conflict));
  command = commands.publish_draft(kTestConfigAddress, "a: 1\n");
  command.mutable_publish_configs()->mutable_configs(0)->mutable_expected_draft()->set_revision(revision());
  run_ok(command);
}

TEST_F(Configs, ChangesCanRequireAnExistingConfig) {
  const auto any = [](log::Precondition& expected) { expected.set_must_exist(true); };
  auto publish = commands.publish(kTestConfigAddress, "a: 1\n");
  any(*publish.mutable_publish_configs()->mutable_configs(0)->mutable_expected());
  EXPECT_THAT(run(publish), IsRejected(Code::conflict));
  auto save = commands.save_draft(kTestConfigAddress, "a: 1\n");
  any(*save.mutable_save_draft()->mutable_expected());
  EXPECT_THAT(run(save), IsRejected(Code::conflict));

  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(commands.save_draft(kTestConfigAddress, "a: 1\n"));
  publish.set_request_id("another");
  run_ok(publish);
  save.set_request_id("one more");
  run_ok(save);
  run_ok(commands.delete_config(kTestConfigAddress));
  auto roll_back = commands.roll_back(kTestConfigAddress, 1);
  any(*roll_back.mutable_roll_back_config()->mutable_expected());
  EXPECT_THAT(run(roll_back), IsRejected(Code::conflict));
}

TEST_F(Configs, PublishingOtherContentKeepsTheDraft) {
  run_ok(commands.save_draft(kTestConfigAddress, "a: draft\n"));
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  EXPECT_EQ(queries.get_draft(make_address(kTestConfigAddress)).value().content, "a: draft\n");
}

TEST_F(Configs, DeletionLeavesATombstone) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  auto command = commands.delete_config(kTestConfigAddress);
  command.mutable_delete_config()->set_comment("no longer needed");
  const auto outcome = apply(command);
  EXPECT_EQ(outcome.published(0).release_number(), 1);
  const ChangeSet changes = commit();
  ASSERT_THAT(changes.events, SizeIs(1));
  const Release& tombstone = *changes.events[0].release;
  EXPECT_TRUE(tombstone.deleted);
  EXPECT_EQ(tombstone.number, 1);
  EXPECT_EQ(tombstone.revision, outcome.revision());
  EXPECT_EQ(tombstone.content.unchecked_bytes(), "");
  EXPECT_EQ(tombstone.md5, "");
  EXPECT_EQ(tombstone.comment, "no longer needed");

  reopen();
  const auto stored = find_release(kTestConfigAddress);
  ASSERT_TRUE(stored);
  EXPECT_TRUE(stored->deleted);
  EXPECT_EQ(stored->revision, outcome.revision());

  EXPECT_THAT(run(commands.delete_config(kTestConfigAddress)), IsRejected(Code::not_found));
  EXPECT_EQ(run_ok(commands.publish(kTestConfigAddress, "a: 2\n")).published(0).release_number(), 2);
}

TEST_F(Configs, DeletionSupportsConditions) {
  EXPECT_THAT(run(commands.delete_config(kTestConfigAddress)), IsRejected(Code::not_found));
  const auto first = run_ok(commands.publish(kTestConfigAddress, "a: 1\n")).revision();
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  auto late = commands.delete_config(kTestConfigAddress);
  late.mutable_delete_config()->mutable_expected()->set_revision(first);
  EXPECT_THAT(run(late), IsRejected(Code::conflict));
}

TEST_F(Configs, RollbackCreatesANewReleaseWithTheOldContent) {
  run_ok(commands.publish(kTestConfigAddress, "{}", "json"));
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  const auto outcome = run_ok(commands.roll_back(kTestConfigAddress, 1));
  EXPECT_EQ(outcome.published(0).release_number(), 3);
  EXPECT_EQ(outcome.published(0).sha256(), sha256_hex("{}"));
  const auto stored = find_release(kTestConfigAddress);
  EXPECT_EQ(stored->content.unchecked_bytes(), "{}");
  EXPECT_EQ(stored->format, ConfigFormat::json);
  EXPECT_EQ(stored->rolled_back_from, 1u);
  EXPECT_THAT(run(commands.roll_back(kTestConfigAddress, 9)), IsRejected(Code::not_found));
  EXPECT_THAT(run(commands.roll_back("prod/shop/default/none", 1)), IsRejected(Code::not_found));
}

TEST_F(Configs, RollbackRestoresADeletedConfig) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(commands.delete_config(kTestConfigAddress));
  const auto outcome = run_ok(commands.roll_back(kTestConfigAddress, 1));
  EXPECT_EQ(outcome.published(0).release_number(), 2);
  EXPECT_TRUE(outcome.created());
  EXPECT_FALSE(find_release(kTestConfigAddress)->deleted);
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 1\n");
}

TEST_F(Configs, RollbackSupportsConditions) {
  const auto first = run_ok(commands.publish(kTestConfigAddress, "a: 1\n")).revision();
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  auto late = commands.roll_back(kTestConfigAddress, 1);
  late.mutable_roll_back_config()->mutable_expected()->set_revision(first);
  EXPECT_THAT(run(late), IsRejected(Code::conflict));
}

TEST_F(Configs, AuditRecordsContainMetadataButNoContent) {
  run_ok(commands.publish(kTestConfigAddress, "password: hunter2\n"));
  run_ok(commands.publish(kTestConfigAddress, "password: hunter3\n"));
  const auto records = audit_records({.action = "config.publish"});
  ASSERT_THAT(records, SizeIs(2));
  const AuditRecord& second = records[0];
  EXPECT_EQ(second.actor, "wang");
  EXPECT_EQ(second.client_ip, "10.0.0.7");
  EXPECT_EQ(second.request_id, "request-3");
  EXPECT_EQ(second.target, kTestConfigAddress);
  EXPECT_EQ(second.outcome, "done");
  EXPECT_EQ(second.revision, revision());
  EXPECT_THAT(second.before_json, HasSubstr("\"version\":1"));
  EXPECT_THAT(second.after_json, HasSubstr("\"version\":2"));
  EXPECT_THAT(second.after_json, HasSubstr(sha256_hex("password: hunter3\n")));
  EXPECT_EQ(records[1].before_json, "");
  for (const AuditRecord& record : audit_records()) {
    EXPECT_THAT(record.before_json + record.after_json, testing::Not(HasSubstr("hunter")));
  }
}

TEST_F(Configs, RejectionsLeaveOnlyAnAuditRecord) {
  const auto was = revision();
  const auto outcome = run(commands.delete_config(kTestConfigAddress));
  const auto records = audit_records();
  ASSERT_FALSE(records.empty());
  EXPECT_EQ(records[0].action, "config.delete");
  EXPECT_EQ(records[0].target, kTestConfigAddress);
  EXPECT_EQ(records[0].outcome, "not_found");
  EXPECT_EQ(records[0].message, error_message(outcome));
  EXPECT_EQ(records[0].revision, 0);
  EXPECT_EQ(revision(), was);
}

class Drafts : public StateTest {};

TEST_F(Drafts, AreStoredWithTheirBaseVersion) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const auto saved = run_ok(commands.save_draft(kTestConfigAddress, "a: 2\n", 1));
  EXPECT_EQ(saved.published(0).address(), kTestConfigAddress);
  EXPECT_EQ(saved.published(0).revision(), revision());
  run_ok(commands.publish(kTestConfigAddress, "a: other\n"));
  run_ok(commands.save_draft(kTestConfigAddress, "a: 3\n", 1));

  const Draft draft = queries.get_draft(make_address(kTestConfigAddress)).value();
  EXPECT_EQ(draft.content, "a: 3\n");
  EXPECT_EQ(draft.size_bytes, 5);
  EXPECT_EQ(draft.md5, md5_hex("a: 3\n"));
  EXPECT_EQ(draft.base_release, 1);
  EXPECT_EQ(draft.author, "wang");
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: other\n");
}

TEST_F(Drafts, CanExistBeforeTheFirstRelease) {
  run_ok(commands.save_draft(kTestConfigAddress, "a: 1\n"));
  EXPECT_EQ(queries.get_draft(make_address(kTestConfigAddress)).value().base_release, 0);
  EXPECT_THAT(releases(), IsEmpty());
  EXPECT_THAT(run(commands.save_draft("pord/a/b/c", "x", "text")), IsRejected(Code::not_found));
}

TEST_F(Drafts, DoNotOverwriteChangesOfAnotherEditor) {
  const auto first = run_ok(commands.save_draft(kTestConfigAddress, "a: 1\n")).revision();
  auto mine = commands.save_draft(kTestConfigAddress, "a: 2\n");
  mine.mutable_save_draft()->mutable_expected()->set_revision(first);
  run_ok(mine);
  auto yours = commands.save_draft(kTestConfigAddress, "a: 3\n");
  yours.mutable_save_draft()->mutable_expected()->set_revision(first);
  EXPECT_THAT(run(yours), IsRejected(Code::conflict));
}

TEST_F(Drafts, AreDiscardedOnce) {
  run_ok(commands.save_draft(kTestConfigAddress, "a: 1\n"));
  EXPECT_EQ(run_ok(commands.discard_draft(kTestConfigAddress)).published(0).revision(), revision());
  EXPECT_THAT(run(commands.discard_draft(kTestConfigAddress)), IsRejected(Code::not_found));
}

TEST_F(Drafts, RaiseNoEvent) {
  apply(commands.save_draft(kTestConfigAddress, "a: 1\n"));
  EXPECT_THAT(commit().events, IsEmpty());
}

}  // namespace
}  // namespace cc::state
