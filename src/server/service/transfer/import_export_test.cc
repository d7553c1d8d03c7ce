#include <algorithm>
#include <map>

#include <boost/json.hpp>
#include <gmock/gmock.h>

#include "base/crypto/crypto.h"
#include "base/test_errors.h"
#include "base/text/text.h"
#include "base/zip.h"
#include "documents/import/export_manifest.h"
#include "server/service/test_node.h"
#include "server/service/transfer/export.h"
#include "server/service/transfer/import.h"

namespace cc::service {
namespace {

using testing::AllOf;
using testing::HasSubstr;

using Files = std::map<std::string, std::string>;

const Files kFiles{{"default/application.yaml", "a: 1\n"},
                   {"default/conf.d/中文.properties", "键=值\n"},
                   {"beijing/application.yaml", "a: 2\r\n"},
                   {"default/empty.txt", ""}};

std::string zipped(const Files& files) {
  std::vector<ZipEntry> entries;
  for (const auto& [name, content] : files)
    entries.push_back({.name = name, .content = content});
  return write_zip(entries).value();
}

// A zip that our own code never creates: the bytes of the name are stored unchanged.
std::string make_single_file_zip(const std::string& name, const std::string& content, bool has_utf8_flag) {
  const auto number = [](std::uint64_t value, int bytes) {
    std::string out;
    for (int i = 0; i < bytes; ++i, value >>= 8)
      out += static_cast<char>(value);
    return out;
  };
  // From "version needed" to the lengths of name and extra field, which both headers contain.
  const std::string about = number(20, 2) + number(has_utf8_flag ? 0x800 : 0, 8) + number(crc32(content), 4) +
                            number(content.size(), 4) + number(content.size(), 4) + number(name.size(), 2) +
                            number(0, 2);
  const std::string file = "PK\3\4" + about + name + content;
  const std::string entry = "PK\1\2" + number(20, 2) + about + number(0, 14) + name;
  return file + entry + "PK\5\6" + number(0, 4) + number(1, 2) + number(1, 2) + number(entry.size(), 4) +
         number(file.size(), 4) + number(0, 2);
}

// The configs in the zip.
Files unzipped(const std::string& zip) {
  Files files;
  for (auto& entry : read_zip(zip, 1 << 20).value()) {
    if (entry.name != kExportManifestFileName) files.emplace(entry.name, entry.content);
  }
  return files;
}

// An export in which a user has edited or added files.
std::string edited(const std::string& zip, const Files& files) {
  std::vector<ZipEntry> entries = read_zip(zip, 1 << 20).value();
  for (const auto& [name, content] : files) {
    const auto at = std::ranges::find(entries, name, &ZipEntry::name);
    if (at == entries.end()) {
      entries.push_back({.name = name, .content = content});
    } else {
      at->content = content;
    }
  }
  return write_zip(entries).value();
}

// Reads the whole export in the smallest possible pieces.
Result<std::string> whole(const Result<ExportStreamPtr>& exporting) {
  TRY(const ExportStreamPtr chunks, exporting);
  std::string zip;
  while (!chunks->is_finished()) {
    TRY(const std::string chunk, chunks->next_chunk(1));
    zip += chunk;
  }
  return zip;
}

class Transfer : public testing::Test {
 protected:
  Result<ImportResult> import_as(RequestContext ctx, const Files& files, bool dry_run = false,
                                 std::string application = "shop", std::string environment = "dev") {
    ctx.dry_run = dry_run;
    return node.run(import_configs(node.services(), ctx,
                                   {.environment = std::move(environment),
                                    .application = std::move(application),
                                    .zip = zipped(files),
                                    .comment = "moved"}));
  }
  Result<ImportResult> import(const Files& files, bool dry_run = false) {
    return import_as(node.admin_context(), files, dry_run);
  }

  std::string exported(const std::string& application = "shop") {
    return whole(node.run(export_configs(node.services(), node.admin_context(), "dev", application, true))).value();
  }
  Result<ImportResult> import_zip(std::string zip, bool force = false, std::string environment = "dev") {
    return node.run(import_configs(
        node.services(), node.admin_context(),
        {.environment = std::move(environment), .application = "shop", .zip = std::move(zip), .force = force}));
  }
  void publish_as(const std::string& user, const std::string& name, const std::string& content,
                  const std::string& comment = "") {
    ASSERT_TRUE(node.run(publish_config(node.services(), node.make_context(node.make_bearer_token(user)),
                                        {.address = {"dev", "shop", "default", name}, .source = NewContent{content}},
                                        {.comment = comment})));
  }
  std::string published_content(const std::string& key) {
    const ReleasePtr release = node.view().find(key);
    return release ? release->content.unchecked_bytes() : "nothing";
  }

  TestNode node;
};

TEST_F(Transfer, ImportsAnApplicationInOneCommitAndExportsTheSame) {
  const auto change = import(kFiles);
  ASSERT_TRUE(change) << change.error().message;
  EXPECT_EQ(change->published.size(), kFiles.size());
  for (const auto& item : change->published)
    EXPECT_EQ(item.revision, change->revision);
  const auto zip = whole(node.run(export_configs(node.services(), node.admin_context(), "dev", "shop", true)));
  ASSERT_TRUE(zip);
  EXPECT_EQ(unzipped(*zip), kFiles);
  EXPECT_EQ(node.audit_records({.action = "config.import"}).size(), kFiles.size());
}

TEST_F(Transfer, CopiesAnEnvironmentToAnother) {
  Files files;
  for (const auto& [name, content] : kFiles) {
    files.emplace("shop/" + name, content);
    files.emplace("store/" + name, content);
  }
  ASSERT_TRUE(import_as(node.admin_context(), files, false, "", "dev"));
  const auto zip = whole(node.run(export_configs(node.services(), node.admin_context(), "dev", "", true)));
  ASSERT_TRUE(zip);
  EXPECT_EQ(unzipped(*zip), files);
}

TEST_F(Transfer, KeepsFormatsThatDoNotFollowFromTheName) {
  const std::map<std::string, ConfigFormat> formats = {{"default/settings", ConfigFormat::json},
                                                       {"default/notes.yaml", ConfigFormat::text},
                                                       {"default/.env", ConfigFormat::properties},
                                                       {"default/plain.txt", ConfigFormat::text}};
  for (const auto& [name, format] : formats) {
    ASSERT_TRUE(node.run(publish_config(
        node.services(), node.admin_context(),
        {.address = {"dev", "shop", "default", name.substr(name.find('/') + 1)}, .source = NewContent{"{}", format}})));
  }
  const auto zip = whole(node.run(export_configs(node.services(), node.admin_context(), "dev", "shop", true)));
  ASSERT_TRUE(zip);
  EXPECT_EQ(unzipped(*zip).count("default/plain.txt"), 1u);
  const auto change = node.run(import_configs(node.services(), node.admin_context(),
                                              {.environment = "prod", .application = "shop", .zip = *zip}));
  ASSERT_TRUE(change) << change.error().message;
  EXPECT_EQ(change->published.size(), formats.size());
  for (const auto& [name, format] : formats)
    EXPECT_EQ(node.view().find("prod/shop/" + name)->format, format) << name;
}

TEST_F(Transfer, KeepsConfigsSecret) {
  const ConfigAddress secret{"dev", "shop", "default", "passwords.json"}, open{"dev", "shop", "default", "open.json"};
  ASSERT_TRUE(node.run(publish_config(node.services(), node.admin_context(),
                                      {.address = secret, .source = NewContent{"{}"}, .secret = true})));
  ASSERT_TRUE(
      node.run(publish_config(node.services(), node.admin_context(), {.address = open, .source = NewContent{"{}"}})));
  const auto zip = whole(node.run(export_configs(node.services(), node.admin_context(), "dev", "shop", true)));
  ASSERT_TRUE(zip);
  const ImportParams out{.environment = "prod", .application = "shop", .zip = *zip};
  ASSERT_TRUE(node.run(import_configs(node.services(), node.admin_context(), out)));
  EXPECT_TRUE(node.view().find("prod/shop/default/passwords.json")->is_secret);
  EXPECT_FALSE(node.view().find("prod/shop/default/open.json")->is_secret);

  // A tree of files without a manifest.
  ASSERT_TRUE(import_as(node.admin_context(), {{"default/passwords.json", "[]"}}, false, "shop", "prod"));
  EXPECT_TRUE(node.view().find("prod/shop/default/passwords.json")->is_secret);
}

TEST_F(Transfer, ReportsConflictsIfConfigsChangedSinceTheExport) {
  ASSERT_TRUE(
      import({{"default/a.txt", "a1"}, {"default/b.txt", "b1"}, {"default/c.txt", "c1"}, {"default/d.txt", "d1"}}));
  const std::string zip =
      edited(exported(), {{"default/a.txt", "mine"}, {"default/new.txt", "mine"}, {"default/d.txt", "mine"}});
  node.create_user("anna", {{.role = Role::admin}});
  publish_as("anna", "a.txt", "hers", "hotfix");
  publish_as("anna", "b.txt", "hers");
  publish_as("anna", "new.txt", "hers");
  ASSERT_TRUE(node.run(delete_config(node.services(), node.make_context(node.make_bearer_token("anna")),
                                     {"dev", "shop", "default", "c.txt"}, "", {})));
  const auto refused = import_zip(zip);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::conflict);
  EXPECT_THAT(
      refused.error().message,
      AllOf(HasReason("import_changed_since_export", {{"count", 3}, {"total", 5}}),
            HasReason("import_config_published", {{"context", "default/a.txt"}, {"author", "anna"}, {"version", 2}}),
            HasSubstr("(hotfix)")));
  EXPECT_THAT(refused.error().details_json,
              AllOf(testing::Not(HasSubstr("default/b.txt")), HasSubstr("default/c.txt"),
                    HasReason("import_config_deleted", {{"author", "anna"}}), HasSubstr("default/new.txt")));
  EXPECT_EQ(published_content("dev/shop/default/d.txt"), "d1");

  const auto elsewhere = import_zip(zip, false, "prod");
  ASSERT_TRUE(elsewhere) << "revisions of dev mean nothing there";
  EXPECT_FALSE(elsewhere->was_checked_for_conflicts);
  ASSERT_TRUE(import_zip(zip, true)) << "somebody insists";
  EXPECT_EQ(published_content("dev/shop/default/a.txt"), "mine");
}

TEST_F(Transfer, ImportsAnEditedExportWithoutConflicts) {
  ASSERT_TRUE(import({{"default/a.txt", "a1"}, {"default/b.txt", "b1"}}));
  const std::string zip = edited(exported(), {{"default/a.txt", "a2"}, {"default/new.txt", "n"}});
  const auto done = import_zip(zip);
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_TRUE(done->was_checked_for_conflicts);
  EXPECT_TRUE(import_zip(zip)) << "what is so already is no conflict";
}

TEST_F(Transfer, DeletesConfigsThatTheListingMarksAsRemoved) {
  ASSERT_TRUE(import({{"default/a.txt", "a1"}, {"default/b.txt", "b1"}}));
  const Revision at = node.view().find("dev/shop/default/b.txt")->revision;
  const auto with = [&](Revision revision) {
    return import({{"default/a.txt", "a2"},
                   {std::string(kExportManifestFileName),
                    serialize_manifest({.origin = {.cluster_id = "test", .scope = "dev/shop"},
                                        .configs = {{"default/a.txt", {.revision = at}},
                                                    {"default/b.txt", {.revision = revision, .removed = true}}}})}});
  };
  const auto refused = with(0);
  ASSERT_FALSE(refused) << "it was made after the export";
  EXPECT_EQ(refused.error().code, Code::conflict);
  const auto done = with(at);
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_THAT(done->deleted_addresses, testing::ElementsAre("dev/shop/default/b.txt"));
  EXPECT_EQ(done->published.size(), 1u);
  const ReleasePtr gone = node.view().find("dev/shop/default/b.txt");
  EXPECT_TRUE(gone->deleted);
  EXPECT_EQ(gone->revision, done->revision);
}

TEST_F(Transfer, RecognisesARepeatedImportThatHasDeletedConfigs) {
  ASSERT_TRUE(import({{"default/a.txt", "a1"}, {"default/b.txt", "b1"}}));
  const std::string listing =
      serialize_manifest({.origin = {.cluster_id = "test", .scope = "dev/shop"},
                          .configs = {{"default/b.txt", {.revision = node.view().revision(), .removed = true}}}});
  const RequestContext ctx = node.admin_context();
  for (const bool repeated : {false, true}) {
    const auto done = import_as(ctx, {{"default/a.txt", "a1"}, {std::string(kExportManifestFileName), listing}});
    ASSERT_TRUE(done) << done.error().message;
    EXPECT_EQ(done->replayed, repeated);
    EXPECT_THAT(done->deleted_addresses, testing::ElementsAre("dev/shop/default/b.txt"));
  }
}

// The first request has changed the secret, and its user must not learn that it has this content now.
TEST_F(Transfer, RecognisesARepeatedImportOfASecretByAUserWithoutAccess) {
  const ConfigAddress address{"dev", "shop", "default", "passwords.txt"};
  ASSERT_TRUE(node.run(publish_config(node.services(), node.admin_context(),
                                      {.address = address, .source = NewContent{"old"}, .secret = true})));
  node.create_user("paul", {{.role = Role::publisher, .scope = {.application = "shop"}}});
  const Revision exported_at = node.view().find(address.to_string())->revision;
  const std::string listing = serialize_manifest({.origin = {.cluster_id = "test", .scope = "dev/shop"},
                                                  .configs = {{"default/passwords.txt", {.revision = exported_at}}}});
  const Files files{{"default/passwords.txt", "new"}, {std::string(kExportManifestFileName), listing}};
  const RequestContext ctx = node.make_context(node.make_bearer_token("paul"));
  for (const bool repeated : {false, true}) {
    const auto done = import_as(ctx, files);
    ASSERT_TRUE(done) << done.error().message;
    EXPECT_EQ(done->replayed, repeated);
  }
  for (const char* content : {"new", "a guess"}) {
    const auto other = import_as(node.make_context(node.make_bearer_token("paul")),
                                 {{"default/passwords.txt", content}, {std::string(kExportManifestFileName), listing}});
    ASSERT_FALSE(other) << content;
    EXPECT_EQ(other.error().code, Code::conflict);
  }
  EXPECT_EQ(published_content(address.to_string()), "new");
}

TEST_F(Transfer, DoesNotCompareRevisionsOfAnotherCluster) {
  ASSERT_TRUE(import({{"default/a.txt", "a1"}}));
  const std::string listing = serialize_manifest(
      {.origin = {.cluster_id = "another", .scope = "dev/shop"}, .configs = {{"default/a.txt", {.revision = 12345}}}});
  EXPECT_TRUE(import({{"default/a.txt", "a2"}, {std::string(kExportManifestFileName), listing}}));
}

TEST_F(Transfer, ReportsAndSkipsFilesOfOperatingSystems) {
  const auto done = import(
      {{"default/a.txt", "x"}, {"default/.DS_Store", "y"}, {"__MACOSX/default/._a.txt", "z"}, {"Thumbs.db", "t"}});
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_EQ(done->published.size(), 1u);
  EXPECT_THAT(done->ignored_files,
              testing::UnorderedElementsAre("default/.DS_Store", "__MACOSX/default/._a.txt", "Thumbs.db"));
  publish_as("admin", "desktop.ini", "of an application");
  ASSERT_TRUE(import_zip(exported(), false, "prod"));
  EXPECT_EQ(published_content("prod/shop/default/desktop.ini"), "of an application") << "an export lists it";
}

TEST_F(Transfer, ReplacesContentWithABlankFileOnlyWithForce) {
  ASSERT_TRUE(import({{"default/a.yaml", "a: 1\n"}}));
  const auto refused = import({{"default/a.yaml", "\n"}, {"default/marker.txt", ""}});
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error(), HasReason("import_files_blank", {{"count", 1}, {"total", 2}}));
  EXPECT_TRUE(import_zip(zipped({{"default/a.yaml", "\n"}}), true));
  EXPECT_EQ(published_content("dev/shop/default/a.yaml"), "\n");
}

TEST_F(Transfer, ReportsInADryRunThatAConfigBecomesSecret) {
  ASSERT_TRUE(import({{"default/a.json", "{}"}}));
  const Files secret{{"default/a.json", "{}"},
                     {".config-center.json", R"({"configs": {"default/a.json": {"format": "json", "secret": true}}})"}};
  EXPECT_FALSE(import(secret, true)->published.at(0).unchanged);
  EXPECT_FALSE(import(secret)->published.at(0).unchanged);
  EXPECT_TRUE(import(secret, true)->published.at(0).unchanged);
}

TEST_F(Transfer, RejectsListingsOfOtherPrograms) {
  const auto refused = import({{"default/a", "x"}, {".config-center.json", "{}"}});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::invalid_argument);
  EXPECT_THAT(refused.error().message, HasSubstr(".config-center.json"));
  EXPECT_EQ(node.view().config_count(), 0u);
}

TEST_F(Transfer, SkipsUnchangedConfigs) {
  const auto first = import(kFiles);
  Files changed = kFiles;
  changed["default/application.yaml"] = "a: 9\n";
  const auto second = import(changed);
  ASSERT_TRUE(second);
  for (const auto& item : second->published) {
    const bool is_changed = item.address == "dev/shop/default/application.yaml";
    EXPECT_EQ(item.unchanged, !is_changed) << item.address;
    EXPECT_EQ(item.revision, is_changed ? second->revision : first->revision);
  }
}

TEST_F(Transfer, PredictsTheResultInADryRun) {
  ASSERT_TRUE(import(kFiles));
  Files changed = kFiles;
  changed["default/application.yaml"] = "a: 9\n";
  changed["default/new.txt"] = "new";
  const auto revision = node.view().revision();
  const auto forecast = import(changed, true);
  ASSERT_TRUE(forecast);
  EXPECT_EQ(node.view().revision(), revision);
  EXPECT_EQ(node.view().find("dev/shop/default/new.txt"), nullptr);
  const auto outcome = import(changed);
  ASSERT_TRUE(outcome);
  ASSERT_EQ(forecast->published.size(), outcome->published.size());
  std::map<std::string, PublishedConfig> foretold;
  for (const auto& item : forecast->published)
    foretold[item.address] = item;
  for (const auto& item : outcome->published) {
    EXPECT_EQ(foretold[item.address].release_number, item.release_number) << item.address;
    EXPECT_EQ(foretold[item.address].unchanged, item.unchanged) << item.address;
    EXPECT_EQ(foretold[item.address].sha256, item.sha256) << item.address;
  }
}

TEST_F(Transfer, ImportsNothingIfAFileIsInvalidAndNamesAllInvalidOnes) {
  Files files = kFiles;
  files["default/bad.json"] = "{";
  files["default/worse.yaml"] = "a: 1\na: 2\n";
  files["top-level.txt"] = "no cluster";
  const auto refused = import(files);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::invalid_argument);
  EXPECT_THAT(refused.error(), HasReason("import_files_invalid", {{"count", 3}, {"total", 7}}));
  EXPECT_THAT(refused.error().details_json, AllOf(HasSubstr("default/bad.json"), HasSubstr("default/worse.yaml"),
                                                  HasSubstr("top-level.txt"), HasSubstr("\"line\":2")));
  EXPECT_EQ(node.view().config_count(), 0u);
}

TEST_F(Transfer, NamesTheFirstOfManyInvalidFilesAndCountsAll) {
  Files files;
  for (int i = 0; i < 1000; ++i)
    files.emplace("default/" + std::to_string(i) + ".json", "{");
  const auto refused = import(files);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error(), HasReason("import_files_invalid", {{"count", 1000}, {"total", 1000}}));
  const auto details = boost::json::parse(refused.error().details_json).as_object();
  EXPECT_EQ(details.at("count").to_number<int>(), 1000);
  EXPECT_EQ(details.at("errors").as_array().size(), 100u);
}

TEST_F(Transfer, MakesInvalidNamesPrintable) {
  const auto rejection = [&](const std::string& name, bool has_utf8_flag = false) {
    const auto refused = node.run(import_configs(
        node.services(), node.admin_context(),
        {.environment = "dev", .application = "shop", .zip = make_single_file_zip(name, "{", has_utf8_flag)}));
    EXPECT_FALSE(refused) << name;
    const Error error = refused ? Error{} : refused.error();
    EXPECT_EQ(error.code, Code::invalid_argument);
    EXPECT_EQ(find_invalid_utf8(error.message + error.details_json), std::string::npos)
        << error.message << error.details_json;
    EXPECT_EQ((error.message + error.details_json).find('\x1b'), std::string::npos)
        << error.message << error.details_json;
    return error;
  };
  const auto details = boost::json::parse(rejection("default/\x1b[31m.json").details_json).as_object();
  EXPECT_EQ(details.at("errors").at(0).at("name"), "default/\\x1B[31m.json");
  for (const char* name : {"default/\xb9\xfa.json", "\xb9\xfa\x1b", "../\xb9\xfa", "../\x1b[31m"}) {
    rejection(name);
    rejection(name, true);
  }
}

TEST_F(Transfer, RoundTripsABackslashInAName) {
  const Files files{{"default/logs\\old.txt", "x"}};
  ASSERT_TRUE(import(files));
  ASSERT_TRUE(node.view().find("dev/shop/default/logs\\old.txt"));
  const auto zip = whole(node.run(export_configs(node.services(), node.admin_context(), "dev", "shop", true)));
  ASSERT_TRUE(zip);
  EXPECT_EQ(unzipped(*zip), files);
  EXPECT_TRUE(node.run(import_configs(node.services(), node.admin_context(),
                                      {.environment = "prod", .application = "shop", .zip = *zip})));
  EXPECT_TRUE(node.view().find("prod/shop/default/logs\\old.txt"));
}

TEST_F(Transfer, ChecksPermissionBeforeReadingTheZip) {
  const auto code = [&](const RequestContext& ctx, const std::string& environment) {
    return node.run(import_configs(node.services(), ctx, {.environment = environment, .zip = "no zip at all"}))
        .error()
        .code;
  };
  node.create_user("vera", {{.role = Role::viewer}});
  node.create_user("otto", {{.role = Role::operator_}});
  node.create_user("paul", {{.role = Role::publisher, .scope = {.environment = "prod", .application = "shop"}}});
  EXPECT_EQ(code(node.make_context(node.make_bearer_token("vera")), "dev"), Code::permission_denied);
  EXPECT_EQ(code(node.make_context(node.make_bearer_token("otto")), "dev"), Code::permission_denied);
  EXPECT_EQ(code(node.make_context(node.make_bearer_token("paul")), "dev"), Code::permission_denied);
  EXPECT_EQ(code(node.anonymous_context(), "dev"), Code::unauthenticated);
  std::vector<std::string> refused;
  for (const AuditRecord& record : node.audit_records({.action = "config.import"}))
    refused.push_back(record.actor + " " + record.target);
  EXPECT_THAT(refused, testing::UnorderedElementsAre("vera dev/", "otto dev/", "paul dev/", "anonymous dev/"));
  EXPECT_EQ(code(node.make_context(node.make_bearer_token("paul")), "prod"), Code::invalid_argument)
      << "who may import something is told";
}

TEST_F(Transfer, RejectsAnUnknownEnvironmentAlsoInADryRun) {
  for (const bool dry_run : {true, false}) {
    const auto refused = import_as(node.admin_context(), kFiles, dry_run, "shop", "pord");
    ASSERT_FALSE(refused) << dry_run;
    EXPECT_EQ(refused.error().code, Code::not_found);
  }
}

TEST_F(Transfer, RejectsInvalidAndEmptyZips) {
  const auto refused = node.run(import_configs(node.services(), node.admin_context(),
                                               {.environment = "dev", .application = "shop", .zip = "no zip at all"}));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::invalid_argument);
  const auto empty = import({});
  ASSERT_FALSE(empty);
  EXPECT_EQ(empty.error().code, Code::invalid_argument);
}

TEST_F(Transfer, LimitsConcurrentImports) {
  node.state_machine().pause();
  const std::string zip = zipped(kFiles);
  const auto start = [&](const RequestContext& ctx) {
    return node.start(import_configs(node.services(), ctx, {.environment = "dev", .application = "shop", .zip = zip}));
  };
  const RequestContext first_ctx = node.admin_context(), other = node.admin_context(), third = node.admin_context();
  const auto first = start(first_ctx), second = start(other);
  const auto refused = start(third)->wait_for_result();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::exhausted);
  node.state_machine().resume();
  EXPECT_TRUE(first->wait_for_result());
  EXPECT_TRUE(second->wait_for_result());
  EXPECT_TRUE(import({{"default/other.txt", "x"}})) << "there is room again";
}

TEST_F(Transfer, RequiresPermissionForEveryApplicationInTheZip) {
  node.create_user("paul", {{.role = Role::publisher, .scope = {.application = "shop"}}});
  const RequestContext paul = node.make_context(node.make_bearer_token("paul"));
  EXPECT_TRUE(import_as(paul, {{"shop/default/a", "x"}}, false, ""));
  const auto refused = import_as(node.make_context(node.make_bearer_token("paul")),
                                 {{"shop/default/b", "x"}, {"other/default/c", "x"}}, false, "");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::permission_denied);
  EXPECT_EQ(node.view().find("dev/shop/default/b"), nullptr);
  EXPECT_EQ(node.audit_records({.action = "config.import", .outcome = "permission_denied"}).size(), 1u);
}

TEST_F(Transfer, ExportsOnlyReadableConfigs) {
  ASSERT_TRUE(import_as(node.admin_context(), {{"shop/default/a", "x"}, {"other/default/b", "y"}}, false, ""));
  node.create_user("vera", {{.role = Role::viewer, .scope = {.application = "shop"}}});
  const auto zip = whole(
      node.run(export_configs(node.services(), node.make_context(node.make_bearer_token("vera")), "dev", "", true)));
  ASSERT_TRUE(zip);
  EXPECT_EQ(unzipped(*zip), (Files{{"shop/default/a", "x"}}));
  EXPECT_FALSE(node.run(
      export_configs(node.services(), node.make_context(node.make_bearer_token("vera")), "dev", "other", true)));
}

TEST_F(Transfer, LimitsTheTotalSize) {
  ASSERT_TRUE(import({{"default/a", "12345"}, {"default/b", "67890"}}));
  node.services().limits.max_transfer_bytes = 9;
  for (const Error& refused :
       {node.run(export_configs(node.services(), node.admin_context(), "dev", "shop", true)).error(),
        import({{"default/a", "12345"}, {"default/b", "67890"}}).error()}) {
    EXPECT_EQ(refused.code, Code::exhausted);
    EXPECT_THAT(refused.message, HasSubstr("server.max_body"));
    EXPECT_THAT(refused.details_json, HasSubstr("\"limit_bytes\":9"));
  }
  node.services().limits.max_transfer_bytes = 10;
  EXPECT_TRUE(node.run(export_configs(node.services(), node.admin_context(), "dev", "shop", true)));
}

TEST_F(Transfer, Returns404ForUnknownPlacesAndAnEmptyExportForEmptyOnes) {
  const auto missing = whole(node.run(export_configs(node.services(), node.admin_context(), "nowhere", "", true)));
  ASSERT_FALSE(missing);
  EXPECT_EQ(missing.error().code, Code::not_found);
  const auto empty = whole(node.run(export_configs(node.services(), node.admin_context(), "dev", "", true)));
  ASSERT_TRUE(empty);
  EXPECT_EQ(unzipped(*empty), Files{});
}

}  // namespace
}  // namespace cc::service
