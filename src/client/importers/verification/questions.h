// Lists the requests of applications. They come from the old server: its lists, and what it knows of its clients.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/zip.h"
#include "client/importers/server.h"
#include "client/importers/source.h"
#include "client/importers/verification/content.h"
#include "client/importers/verification/finding.h"
#include "model/gray.h"
#include "model/types.h"
#include "net/http/client/client.h"

namespace cc::verification {

using importers::Headers;
using importers::Server;
using Strings = std::set<std::string>;
using Send = std::function<Result<http::ClientResponse>(const http::ClientRequest&)>;

// How a client says who it is.
struct Credential {
  std::string name{};           // for people; empty: the client has no credential
  std::string apollo_secret{};  // signs the request
  Headers old_headers{}, new_headers{};
};
std::shared_ptr<const Credential> no_credential();

struct Question {
  std::string name;           // for people: "shop/dev", "shop+default+application", "ORDERS/shop.yml"
  std::string application{};  // that the client reads here
  std::string config{};       // equal for the variants of a read
  Variant variant = Variant::plain;
  Form form = Form::text;
  std::string old_target{}, new_target{};  // path and query
  Headers old_headers{}, new_headers{};
  std::shared_ptr<const Credential> credential{};  // null: unknown, so the logins of the user who verifies
  std::function<Content()> known{};                // if set, the old server is not asked
  bool only_access = false;                        // compares only whether the request is refused
  bool secret_here = false;
};

struct ConfigHere {
  bool secret = false;
  bool imported = false;  // from this product
  std::vector<GrayRule> gray_rules{};
};

// What to verify: one environment.
struct Scope {
  importers::Options options;
  std::string server{};  // from which applications read, unless that is options.url
  std::span<const ZipEntry> export_files{};
  // --include and --exclude, for the name of a config in the source and its name here.
  std::function<bool(const std::string& source, const std::string& name)> selects;
  std::map<ConfigKey, ConfigHere> here{};
  std::map<std::string, std::string> old_secrets{};  // by Apollo's application, or by Nacos' user
  std::map<std::string, std::string> new_keys{};     // by application: access keys that clients get with the move
  Strings left_behind{};                             // namespaces of Nacos
  bool read_all = false;                             // also sends the reads that add an instance to Apollo's lists

  const std::string& client_url() const { return server.empty() ? options.url : server; }
  // Whether the config is in the target or shared with it, and is not excluded.
  bool selects_here(const ConfigKey& key) const;
  const ConfigHere& config_here(const ConfigKey& key) const;  // empty if there is none
};

struct Survey {
  std::vector<Question> questions{};
  std::vector<Finding> findings{};  // known without a question
  Limits limits{};
  std::optional<Server> old_server{};  // without a credential; nullopt if all answers are known
  Headers old_login{};
};

Result<Survey> apollo_questions(const Scope& scope);
// `id`: the namespace. `to_new_server` sends no credential.
Result<Survey> nacos_questions(const Scope& scope, const std::string& id, const Send& to_new_server);
// `source` has the new names of the keys.
Result<Survey> consul_questions(const Scope& scope, const importers::ImportedConfigs& source, bool has_exclusions);
Result<Survey> spring_questions(const Scope& scope, const importers::ImportedConfigs& source);

// --- for the functions above ---

// Also a redirect, which leads to a login page.
bool is_refusal(const http::ClientResponse& response);
// For each application with a question that needs a credential at the old server, asks one without a credential.
void add_anonymous_probes(const Scope& scope, Survey& survey, const std::function<bool(const Question&)>& is_closed);
// Reports the configs here that are not `listed`, if an import has brought them or their application has a listed one.
void report_extra_configs(const Scope& scope, const std::set<ConfigKey>& listed, Survey& survey);
// For a product that has no gray releases.
void report_gray_releases(const Scope& scope, const ConfigKey& key, Survey& survey);
// Whether a question for each of its labels and addresses covers all instances that it selects.
bool can_be_asked(const GrayRule& rule);

}  // namespace cc::verification
