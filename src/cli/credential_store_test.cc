#include "cli/credential_store.h"

#include <sys/stat.h>

#include <cstdlib>
#include <map>

#include <gtest/gtest.h>

namespace cc::cli {
namespace {

unsigned file_mode(const Path& file) {
  struct stat status{};
  EXPECT_EQ(::stat(file.c_str(), &status), 0) << file;
  return status.st_mode & 0777;
}

TEST(Credentials, FindTheHomeDirectoryWithoutVariables) {
  const char* names[] = {"HOME", "XDG_CONFIG_HOME"};
  std::map<std::string, std::string> before;
  for (const char* name : names) {
    if (const char* value = std::getenv(name)) before[name] = value;
    ::unsetenv(name);
  }
  EXPECT_TRUE(CredentialStore::for_current_user().path().is_absolute());
  for (const auto& [name, value] : before)
    ::setenv(name.c_str(), value.c_str(), 1);
}

TEST(Credentials, AreEmptyWithoutAFile) {
  const TempDirectory directory;
  const CredentialStore credentials(directory.path() / "credentials.json");
  EXPECT_EQ(credentials.load().value(), SavedCredentials{});
}

TEST(Credentials, RoundTrip) {
  const TempDirectory directory;
  const CredentialStore credentials(directory.path() / "deep" / "credentials.json");
  SavedCredentials content{.current_servers = "http://a:1", .by_server = {}};
  content.by_server["http://a:1"] = {
      .username = "admin", .token = "token-a", .expires_at = "2026-01-02T00:00:00.000Z", .tls = {}};
  content.by_server["https://b"] = {
      .username = "李雷", .token = "token-b", .expires_at = "", .tls = {"/ca.pem", "/client.pem", "/client.key"}};
  ASSERT_TRUE(credentials.save(content));
  EXPECT_EQ(credentials.load().value(), content);
}

TEST(Credentials, AreReadableOnlyByTheOwner) {
  const TempDirectory directory;
  const CredentialStore credentials(directory.path() / "config-center" / "credentials.json");
  ASSERT_TRUE(credentials.save({}));
  EXPECT_EQ(file_mode(credentials.path()), 0600u);
  EXPECT_EQ(file_mode(credentials.path().parent_path()), 0700u);
}

TEST(Credentials, RejectFilesThatOthersCanRead) {
  const TempDirectory directory;
  const CredentialStore credentials(directory.path() / "credentials.json");
  ASSERT_TRUE(credentials.save({}));
  ASSERT_EQ(::chmod(credentials.path().c_str(), 0644), 0);
  const auto loaded = credentials.load();
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().code, Code::permission_denied);
  EXPECT_NE(loaded.error().message.find("chmod 600"), std::string::npos) << loaded.error().message;
}

TEST(Credentials, RejectInvalidFilesWithAnExplanation) {
  const TempDirectory directory;
  const CredentialStore credentials(directory.path() / "credentials.json");
  ASSERT_TRUE(write_file(credentials.path(), "{\"current\":", 0600));
  const auto loaded = credentials.load();
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().code, Code::corruption);
  EXPECT_NE(loaded.error().message.find("log in again"), std::string::npos) << loaded.error().message;
}

TEST(NormalUrl, GivesEachServerOneName) {
  EXPECT_EQ(normalize_server_url("http://127.0.0.1:8848").value(), "http://127.0.0.1:8848");
  EXPECT_EQ(normalize_server_url("HTTP://Config.Example:8848/").value(), "http://config.example:8848");
  EXPECT_EQ(normalize_server_url("https://config.example/Center/").value(), "https://config.example/Center");
  EXPECT_EQ(normalize_server_url("http://config.example").value(), "http://config.example");
}

TEST(NormalUrl, AddsSchemeAndPortToAHost) {
  EXPECT_EQ(normalize_server_url("localhost").value(), "http://localhost:8848");
  EXPECT_EQ(normalize_server_url("localhost:9000").value(), "http://localhost:9000");
  EXPECT_EQ(normalize_server_url("[::1]").value(), "http://[::1]:8848");
  EXPECT_EQ(normalize_server_url("[::1]:9000").value(), "http://[::1]:9000");
}

TEST(NormalUrl, RejectsInvalidUrls) {
  for (const char* text : {"", "http://", "ftp://a", "http://a b", "http://user:password@a", "http://a?x=1"})
    EXPECT_FALSE(normalize_server_url(text)) << text;
}

}  // namespace
}  // namespace cc::cli
