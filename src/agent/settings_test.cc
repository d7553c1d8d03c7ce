#include "agent/settings.h"

#include <csignal>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"

namespace cc::agent {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::string parse_errors(const std::string& text) {
  const auto settings = parse_agent_settings(text, "agent.yaml");
  return settings ? "" : settings.error().message;
}

TEST(AgentSettings, ParsesServersAndFiles) {
  const auto settings = parse_agent_settings(R"(
servers: [https://one:8848, https://two:8848]
start_timeout: 3s
files:
  - path: /etc/nginx/nginx.conf
    config: prod/shop/default/nginx.conf
    mode: 0640
    owner: 0:0
    check: nginx -t -c "$CONFIG_CENTER_FILE"
    command: [nginx, -s, reload]
  - path: /etc/shop.env
    configs: [prod/base/default/, prod/shop/default/application.yaml]
    format: env
    signal: HUP
    pid_file: /run/shop.pid
)",
                                             "agent.yaml");
  ASSERT_TRUE(settings) << settings.error().message;
  EXPECT_EQ(settings->servers.size(), 2u);
  EXPECT_EQ(settings->start_timeout, std::chrono::seconds(3));
  EXPECT_THAT(settings->all_config_selectors(),
              ElementsAre("prod/base/default/", "prod/shop/default/application.yaml", "prod/shop/default/nginx.conf"));
  const FileSettings& nginx = settings->files[0];
  EXPECT_EQ(nginx.permissions.mode, 0640u);
  EXPECT_EQ(nginx.permissions.uid, 0u);
  EXPECT_THAT(nginx.check_hook.command, ElementsAre("/bin/sh", "-c", "nginx -t -c \"$CONFIG_CENTER_FILE\""));
  EXPECT_THAT(nginx.on_change.command, ElementsAre("nginx", "-s", "reload"));
  EXPECT_EQ(settings->files[1].render_mode, RenderMode::env);
  EXPECT_EQ(settings->files[1].on_change.signal, SIGHUP);
}

TEST(AgentSettings, ReportsTheLineOfEachError) {
  EXPECT_THAT(
      parse_errors("severs: [x]\nfiles:\n- path: /a\n  config: dev/shop/default/a\n  mode: 0999\n"),
      AllOf(
          HasReason("field_misspelled_key", {{"context", "agent.yaml line 1"}, {"key", "severs"}, {"near", "servers"}}),
          HasReason("agent_setting_not_mode", {{"context", "agent.yaml line 5: files.1.mode"}, {"text", "0999"}})));
  EXPECT_THAT(parse_errors("files: [\n"), HasSubstr("agent.yaml, line"));
  EXPECT_THAT(parse_errors(""), HasSubstr("agent.yaml line 1"));
}

TEST(AgentSettings, RejectsTwoFilesWithTheSamePath) {
  EXPECT_THAT(
      parse_errors("files:\n- {path: /a, config: dev/shop/default/a}\n- {path: /b, config: dev/shop/default/a}\n"
                   "- {path: /a, config: dev/shop/default/b}\n"),
      HasSubstr("agent.yaml line 4: /a is listed twice"));
  EXPECT_EQ(parse_errors("files:\n- {path: /a, config: dev/shop/default/a, command: x}\n"
                         "- {path: /a, config: dev/shop/default/a, command: y}\n"),
            "");
}

TEST(AgentSettings, RejectsFilesThatCannotBeWritten) {
  const auto mistake = [](const std::string& file) { return parse_errors("files:\n- {" + file + "}\n"); };
  EXPECT_EQ(mistake("path: /a, config: dev/shop/default/a"), "");
  EXPECT_THAT(mistake("config: dev/shop/default/a"), HasReason("agent_path_missing"));
  EXPECT_THAT(mistake("path: a, config: dev/shop/default/a"), HasSubstr("absolute"));
  EXPECT_THAT(mistake("path: /a"), HasReason("agent_config_missing"));
  EXPECT_THAT(mistake("path: /a, config: dev/shop"), HasSubstr("dev/shop"));
  EXPECT_THAT(mistake("path: /a, config: dev/shop/default/"), HasReason("agent_several_configs"));
  EXPECT_THAT(mistake("path: /a, config: dev/shop/default/a, signal: HUP"), HasSubstr("pid_file"));
  EXPECT_THAT(mistake("path: /a, config: dev/shop/default/a, signal: HUPP, pid_file: /b"), HasReason("unknown_signal"));
}

TEST(AgentSettings, AFileHasOneCompleteAction) {
  const auto mistake = [](const std::string& action) {
    return parse_errors("files:\n- {path: /a, config: dev/shop/default/a, " + action + "}\n");
  };
  EXPECT_EQ(mistake("signal: HUP, process: nginx"), "");
  EXPECT_EQ(mistake("url: 'http://[::1]:9090/-/reload?a=b', method: PUT"), "");
  EXPECT_THAT(mistake("process: nginx"), HasReason("agent_signal_receiver"));
  EXPECT_THAT(mistake("signal: HUP, process: nginx, pid_file: /b"), HasReason("agent_signal_receiver"));
  EXPECT_THAT(mistake("command: x, url: 'http://a'"), HasReason("agent_several_actions"));
  EXPECT_THAT(mistake("url: /reload"), HasReason("agent_url_invalid"));
  EXPECT_THAT(mistake("url: 'http://a/b c'"), HasReason("agent_url_invalid"));
  EXPECT_THAT(mistake("method: GET"), HasReason("agent_method_invalid"));
}

TEST(AgentSettings, RejectsObjectsThatCannotBeWritten) {
  const auto mistake = [](const std::string& objects) { return parse_errors("objects: [" + objects + "]\n"); };
  EXPECT_EQ(mistake("{secret: a.b-c, variables: dev/, restart: [Deployment/a, statefulset/b, daemonset/c, rollout/d]}"),
            "");
  EXPECT_EQ(mistake("{secret: a, variables: dev/}, {config_map: a, variables: dev/}"), "");
  EXPECT_THAT(mistake("{secret: a, variables: dev/}, {secret: a, files: [dev/]}"),
              HasReason("agent_object_twice", {{"object", "secret/a"}}));
  EXPECT_THAT(mistake("{secret: a, config_map: a, variables: dev/}"), HasReason("agent_object_name"));
  EXPECT_THAT(mistake("{secret: ../a, variables: dev/}"), HasReason("kubernetes_name_invalid"));
  EXPECT_THAT(mistake("{config_map: a, type: Opaque, variables: dev/}"), HasReason("agent_object_type"));
  EXPECT_THAT(mistake("{secret: a}"), HasReason("agent_object_empty"));
  EXPECT_THAT(mistake("{secret: a, files: [{config: dev/shop/default/a}]}"), HasReason("agent_object_key_missing"));
  EXPECT_THAT(mistake("{secret: a, files: [{key: ..a, config: dev/shop/default/a}]}"),
              HasReason("kubernetes_key_invalid"));
  EXPECT_THAT(mistake("{secret: a, variables: dev/, restart: deployment}"), HasReason("kubernetes_workload_invalid"));
}

}  // namespace
}  // namespace cc::agent
