#include "server/api/nacos/grpc_clients.h"

#include <algorithm>
#include <any>
#include <array>
#include <optional>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/error_json.h"
#include "base/system/ip_address.h"
#include "base/text/utf8.h"
#include "server/api/errors.h"
#include "server/api/forwarding.h"
#include "server/api/json_body.h"
#include "server/api/nacos/configs.h"
#include "server/api/nacos/fuzzy_watch.h"
#include "server/api/nacos/grpc_reply.h"
#include "server/api/nacos/payload.h"
#include "server/api/nacos/request.h"
#include "server/api/nacos/responses.h"
#include "server/api/nacos/routes.h"
#include "server/service/audit/audit_writer.h"
#include "server/service/authorization.h"
#include "server/service/requester_id.h"
#include "server/service/secrets/secret_access.h"

namespace cc::api::nacos {
namespace {

namespace json = boost::json;

constexpr std::string_view kUnaryPath = "/Request/request";
constexpr std::size_t kMaxClientName = 100;
// A client sends up to 3000 configs in one message.
constexpr JsonLimits kMessageLimits{.max_bytes = 10u << 20, .max_values = 100'000};
constexpr std::size_t kListenBatchSize = 16;  // then other clients get their turn

constexpr std::string_view kAbilities =
    R"({"headers":{},"requestId":"0","abilityTable":{"fuzzyWatch":true},"module":"internal"})";

// Responses to requests for service discovery.
constexpr std::array<std::pair<std::string_view, std::string_view>, 6> kDiscovery{
    {{"InstanceRequest", "InstanceResponse"},
     {"PersistentInstanceRequest", "InstanceResponse"},
     {"BatchInstanceRequest", "BatchInstanceResponse"},
     {"ServiceQueryRequest", "QueryServiceResponse"},
     {"ServiceListRequest", "ServiceListResponse"},
     {"SubscribeServiceRequest", "SubscribeServiceResponse"}}};

// "" for a member that is missing, null, or not a string.
std::string get_string(const json::object& object, std::string_view name) {
  const json::value* value = object.if_contains(name);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
}

ConfigId parse_config_id(const json::object& object) {
  return {.tenant = get_string(object, "tenant"),
          .group = get_string(object, "group"),
          .data_id = get_string(object, "dataId")};
}

// Empty for a member that is missing or not an object.
const json::object& get_object(const json::object& object, std::string_view name) {
  static const json::object kNone;
  const json::value* value = object.if_contains(name);
  return value != nullptr && value->is_object() ? value->get_object() : kNone;
}

PublishRequest parse_publish_request(const json::object& request) {
  const json::object& additions = get_object(request, "additionMap");
  return {.data_id = get_string(request, "dataId"),
          .content = get_string(request, "content"),
          .content_type = get_string(additions, "type"),
          .expected_md5 = get_string(request, "casMd5"),
          .description = get_string(additions, "desc"),
          .beta_ips = get_string(additions, "betaIps"),
          .encrypted_data_key = get_string(additions, "encryptedDataKey")};
}

Result<> reject_unsupported_members(const json::object& request) {
  TRYV(reject_unsupported_parameters([&](std::string_view name) { return get_string(request, name); }));
  const json::object& additions = get_object(request, "additionMap");
  return reject_unsupported_parameters([&](std::string_view name) { return get_string(additions, name); });
}

// From the headers of the message, or else from those in its JSON.
Credential extract_credential(const GrpcPayload& payload, const json::object& request) {
  RawCredentials sent = payload.credentials;
  if (sent != RawCredentials()) return choose_credential(sent);
  for (const auto& header : get_object(request, "headers")) {
    if (header.value().is_string()) sent.set_from_header(header.key(), header.value().get_string());
  }
  return choose_credential(sent);
}

FuzzyWatchRequest parse_fuzzy_watch(const json::object& request) {
  const auto is_true = [&](std::string_view name) {
    const json::value* const value = request.if_contains(name);
    return value != nullptr && value->is_bool() && value->get_bool();
  };
  FuzzyWatchRequest watch{.pattern = get_string(request, "groupKeyPattern"),
                          .is_initializing = is_true("initializing") || is_true("isInitializing")};
  if (const json::value* const known = request.if_contains("receivedGroupKeys"); known && known->is_array()) {
    for (const json::value& name : known->get_array()) {
      if (name.is_string()) watch.known_group_keys.emplace_back(name.get_string());
    }
  }
  return watch;
}

}  // namespace

class GrpcClient final : public grpc::Service {
 public:
  // `forwarded_by`: as in service::RequestContext.
  GrpcClient(GrpcClientRegistry& registry, grpc::Peer& peer, std::string forwarded_by = "")
      : registry_(registry), peer_(peer), forwarded_by_(std::move(forwarded_by)) {}

  Result<> admit_large_message(std::string_view path, std::string_view partial_message) override;
  Task<Result<std::string>> handle_call(std::string path, std::string message) override;
  // At a voter, for the client of an observer.
  Task<Result<std::string>> handle_forwarded_write(std::string_view message);
  void on_message(std::string_view path, std::string message) override;
  void on_stream_closed() override {
    subscriber_.reset();
    fuzzy_watches_.reset();
  }

 private:
  using Handler = Task<Result<std::string>> (GrpcClient::*)(const service::RequestContext& ctx,
                                                            const json::object& request);
  struct Action {
    std::string_view request, response;
    Handler handler;
    bool is_write = false;
  };
  static const Action* find_action(std::string_view request);

  Task<std::string> dispatch(const Action& action, const GrpcPayload& payload, std::string_view message);
  Task<Result<std::string>> forward(std::string_view message);
  Task<Result<std::string>> query(const service::RequestContext& ctx, const json::object& request);
  Task<Result<std::string>> publish(const service::RequestContext& ctx, const json::object& request);
  Task<Result<std::string>> remove(const service::RequestContext& ctx, const json::object& request);
  Task<Result<std::string>> listen(const service::RequestContext& ctx, const json::object& request);
  Task<Result<std::string>> fuzzy_watch(const service::RequestContext& ctx, const json::object& request);

  Result<service::SessionPtr> open_client_session(std::string_view authorization, std::string_view request);
  Task<Result<service::RequestContext>> authenticate_client(Credential credential, std::string_view request);
  service::Requester build_requester(const service::RequestContext& ctx, const ConfigId& config_id) const;

  const std::uint64_t reader_id_ = service::next_requester_id();
  GrpcClientRegistry& registry_;
  grpc::Peer& peer_;
  const std::string forwarded_by_;
  bool is_up_to_date_ = false;  // this node has all that the client has seen at other nodes of the site
  bool has_checked_server_ = false;
  std::optional<IpAddress> registered_ip_;        // as sent at registration
  std::string name_;                              // name and version of the client
  InstanceIdentity instance_;                     // as sent at registration
  std::string app_name_;                          // likewise
  std::optional<Subscriber> subscriber_;          // set after registration
  std::shared_ptr<FuzzyWatchSet> fuzzy_watches_;  // null until the first one
};

const GrpcClient::Action* GrpcClient::find_action(std::string_view request) {
  static constexpr std::array<Action, 5> kActions{
      {{"ConfigQueryRequest", "ConfigQueryResponse", &GrpcClient::query},
       {"ConfigPublishRequest", "ConfigPublishResponse", &GrpcClient::publish, true},
       {"ConfigRemoveRequest", "ConfigRemoveResponse", &GrpcClient::remove, true},
       {"ConfigBatchListenRequest", "ConfigChangeBatchListenResponse", &GrpcClient::listen},
       {"ConfigFuzzyWatchRequest", "ConfigFuzzyWatchResponse", &GrpcClient::fuzzy_watch}}};
  const auto* const it = std::ranges::find(kActions, request, &Action::request);
  return it == kActions.end() ? nullptr : it;
}

// --- the connection ---

// Converts {"zone":"a","AppName":"shop"} to "zone=a,AppName=shop".
std::string format_labels(const json::object& setup) {
  std::string labels;
  for (const auto& label : get_object(setup, "labels")) {
    if (label.value().is_string())
      labels += fmt::format("{}{}={}", labels.empty() ? "" : ",", std::string_view(label.key()),
                            std::string_view(label.value().get_string()));
  }
  return labels;
}

void GrpcClient::on_message(std::string_view, std::string message) {
  const auto payload = parse_grpc_payload(message);
  if (!payload) return peer_.close();
  // a response to a push; other requests show whether the client has fetched the change
  if (subscriber_) return subscriber_->record_client_activity();
  if (payload->message_type != "ConnectionSetupRequest") return;
  std::string labels;
  bool negotiates = false;
  if (const auto setup = parse_json(payload->json, kMessageLimits); setup && setup->is_object()) {
    name_ = utf8_prefix(get_string(setup->get_object(), "clientVersion"), kMaxClientName);
    labels = format_labels(setup->get_object());
    app_name_ = utf8_prefix(get_string(get_object(setup->get_object(), "labels"), "AppName"), kMaxClientName);
    const json::value* const abilities = setup->get_object().if_contains("abilityTable");
    negotiates = abilities != nullptr && abilities->is_object();
  }
  if (!has_checked_server_)
    peer_.log_l7_proxy_detected("a client registers on another connection than that of its first call");
  registered_ip_ = parse_ip(payload->client_ip);
  instance_ = make_instance_identity("", labels, registered_ip_ ? payload->client_ip : peer_.remote_address());
  subscriber_.emplace(registry_.subscriptions_, peer_, instance_);
  // As in Nacos, only clients that send their abilities get those of the server. They wait for them.
  if (negotiates) peer_.send(encode_grpc_payload("SetupAckRequest", kAbilities));
}

Task<Result<std::string>> GrpcClient::handle_call(std::string path, std::string message) {
  if (path != kUnaryPath)
    co_return fail(Code::invalid_argument, fmt::format("there is no {}; Nacos' clients call {}", path, kUnaryPath));
  if (registry_.services_.cluster_id.empty()) co_return fail(Code::unavailable, "the node is not ready yet");
  CO_TRY(const GrpcPayload payload, parse_grpc_payload(message));
  if (payload.message_type == "ServerCheckRequest") {
    has_checked_server_ = true;
    co_return encode_success_reply(
        "ServerCheckResponse", "",
        fmt::format(R"(,"connectionId":"{}","supportAbilityNegotiation":true)", random_id()));
  }
  if (!subscriber_) {
    co_return encode_error_reply("ErrorResponse", "", ErrorCode::unregistered, "Connection is unregistered.");
  }
  // It would get the changes of the client that has registered.
  if (const auto sender = parse_ip(payload.client_ip); sender && registered_ip_ && *sender != *registered_ip_) {
    peer_.log_l7_proxy_detected("a call is from another client than the registered one, and was refused");
    co_return fail(Code::invalid_argument, std::string(grpc::kL7ProxyErrorMessage));
  }
  subscriber_->record_client_activity();
  if (payload.message_type == "HealthCheckRequest") co_return encode_success_reply("HealthCheckResponse", "");
  if (const Action* action = find_action(payload.message_type)) co_return co_await dispatch(*action, payload, message);
  const auto* const discovery =
      std::ranges::find(kDiscovery, payload.message_type, &std::pair<std::string_view, std::string_view>::first);
  if (discovery != kDiscovery.end())
    co_return encode_error_reply(discovery->second, "", ErrorCode::not_implemented, kDiscoveryUnsupportedMessage);
  co_return encode_error_reply("ErrorResponse", "", ErrorCode::no_handler,
                               fmt::format("{} is not served", utf8_prefix(payload.message_type, kMaxClientName)));
}

// --- requests ---

// Large messages are only accepted from clients that are logged in, or may read without a login.
Result<> GrpcClient::admit_large_message(std::string_view, std::string_view partial_message) {
  const Credential credential = choose_credential(peek_credentials(partial_message));
  // There is no time to verify a password. As for HTTP, a user must have logged in from this network before.
  if (credential.needs_login() && registry_.services_.lockout.has_previous_login_from_network(peer_.remote_address()))
    return {};
  const auto session = open_client_session(credential.authorization, "large message");
  if (!session) return fail(service::mask_auth_error_if_stale(registry_.services_, session.error()));
  TRY(const auto caller,
      (*session)->resolve_caller(registry_.services_.user_directory, registry_.services_.clock.wall_time()));
  if (caller->kind != identity::Caller::Kind::anonymous || caller->has_permission_anywhere(Permission::read)) return {};
  return fail(Code::unauthenticated, "Login required for a message of this size");
}

Result<service::SessionPtr> GrpcClient::open_client_session(std::string_view authorization, std::string_view request) {
  service::ServiceContext& services = registry_.services_;
  auto session = services.sessions.get_or_create(services.user_directory, authorization, peer_.remote_address(),
                                                 services.clock.wall_time());
  if (session) return session;
  service::record_audit(services,
                        {.client_ip = peer_.remote_address(), .request_id = random_id(), .forwarded_by = forwarded_by_},
                        "anonymous", AuditAction::authenticate, fmt::format("gRPC {}", request), &session.error());
  TRYV(services.sessions.check_anonymous_rate_limit(peer_.remote_address(), services.clock.now()));
  return session;
}

Task<Result<service::RequestContext>> GrpcClient::authenticate_client(Credential credential, std::string_view request) {
  service::ServiceContext& services = registry_.services_;
  service::RequestContext ctx{.client_ip = peer_.remote_address(),
                              .request_id = random_id(),
                              .deadline = services.clock.now() + services.request_timeout,
                              .instance = instance_,
                              .forwarded_by = forwarded_by_};
  std::string authorization = std::move(credential.authorization);
  if (credential.needs_login()) {
    CO_TRY(authorization, co_await registry_.login_cache_.log_in(ctx, std::move(credential)));
  }
  CO_TRY(ctx.session, open_client_session(authorization, request));
  CO_TRYV(ctx.session->check_rate_limit(services.clock));
  CO_TRY(ctx.caller, ctx.session->resolve_caller(services.user_directory, services.clock.wall_time()));
  restrict_to_site(services, ctx);
  // A label for the application is more exact than AppName, which clients guess from their directory.
  service::assign_instance_application(
      ctx.instance, *ctx.caller, instance_.application.empty() ? normalize_app_name(app_name_) : std::string_view());
  co_return ctx;
}

Task<Result<std::string>> GrpcClient::forward(std::string_view message) {
  http::Request request;
  request.target = kForwardedGrpcRequestTarget;
  request.body = message;
  request.remote_address = peer_.remote_address();
  CO_TRY(const http::Response response, co_await forward_to_voter(registry_.services_, request));
  if (response.status == 200) co_return std::string(response.body());
  co_return fail(
      error_from_json(cc::parse_json_object_or_empty(response.body())["error"]).value_or(errors::VoterDidNotRespond{}));
}

Task<Result<std::string>> GrpcClient::handle_forwarded_write(std::string_view message) {
  CO_TRY(const GrpcPayload payload, parse_grpc_payload(message));
  const Action* const action = find_action(payload.message_type);
  if (action == nullptr || !action->is_write) co_return fail(errors::NotThroughObserver{});
  co_return co_await dispatch(*action, payload, message);
}

Task<std::string> GrpcClient::dispatch(const Action& action, const GrpcPayload& payload, std::string_view message) {
  std::string request_id;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): `run` exists until its task has ended
  const auto run = [&]() -> Task<Result<std::string>> {
    const auto parse = [&] { return parse_json(payload.json, kMessageLimits); };
    const bool is_large = payload.json.size() > grpc::Server::kLargeMessageThresholdBytes;
    Result<json::value> parsed = is_large ? json::value() : parse();
    if (is_large) {
      // The credential is in the message, so the caller is not known yet.
      co_await registry_.services_.workers.run(service::WorkKind::config_read,
                                               identity::QuotaOwner::from_ip(peer_.remote_address()),
                                               [&] { parsed = parse(); });
    }
    if (!parsed) co_return fail(std::move(parsed).error());
    if (!parsed->is_object()) co_return fail(Code::invalid_argument, "the request is not a JSON object");
    const json::object& request = parsed->get_object();
    request_id = get_string(request, "requestId");
    if (action.is_write && forwarded_by_.empty() && registry_.services_.log.is_observer())
      co_return co_await forward(message);
    Credential credential = extract_credential(payload, request);
    std::optional<service::FreshnessProof> current;
    if (action.is_write) {
      CO_TRY(current, co_await service::ensure_fresh_state(
                          registry_.services_,
                          {.authorization_header = credential.authorization, .client_ip = peer_.remote_address()}));
    }
    CO_TRY(service::RequestContext ctx, co_await authenticate_client(std::move(credential), payload.message_type));
    if (current) current->attach_to(ctx);
    CO_TRYV(reject_unsupported_members(request));
    is_up_to_date_ = is_up_to_date_ || !registry_.services_.raft_cluster->is_local_node_stale();
    std::any secret_access;
    ctx.secret_accesses = &secret_access;
    Result<std::string> reply = co_await (this->*action.handler)(ctx, request);
    const bool is_invalid = !reply && reply.error().code == Code::invalid_argument;
    if (secret_access.has_value())
      CO_TRYV(co_await service::finalize_reveal_audit(registry_.services_, ctx, nullptr, is_invalid));
    co_return reply;
  };
  const auto result = co_await run();
  if (!result)
    co_return encode_error_reply(action.response, request_id, to_error_code(result.error()), result.error().message);
  co_return *result;
}

Task<Result<std::string>> GrpcClient::query(const service::RequestContext& ctx, const json::object& request) {
  const ConfigId config_id = parse_config_id(request);
  CO_TRY(const ConfigAddress address, resolve_config_id(registry_.services_, config_id));
  const Result<ReleasePtr> release = read_nacos_config(registry_.services_, ctx, address);
  // Do this even after a denial, or repeating the push would repeat the denied request.
  if (subscriber_ && is_up_to_date_) subscriber_->mark_fetched(config_id);
  if (!release) co_return fail(release.error());
  if (*release && service::should_record_instance_read(registry_.services_, reader_id_, 0, (*release)->address_text,
                                                       (*release)->revision, registry_.services_.clock.wall_time()))
    service::record_instance_read(registry_.services_, build_requester(ctx, config_id), **release, true);
  if (*release && subscriber_ && subscriber_->should_record_instance_wait(config_id))
    subscriber_->record_instance_wait(build_requester(ctx, config_id), config_id,
                                      service::PollRequest::kStaleRevisionSentinel);
  // It now knows that the config does not exist for it.
  if (!*release && subscriber_) subscriber_->record_instance_wait(build_requester(ctx, config_id), config_id, 0);
  // The client listens with the MD5 of this text. A node that lacks it would return the client to the older one.
  if (!service::is_fully_propagated(registry_.services_))
    co_await service::await_config_propagated(registry_.services_, address);
  const std::string request_id = get_string(request, "requestId");
  if (!*release) co_return encode_config_not_found_reply(request_id);
  const Release& config = **release;
  if (config.content.size() <= service::kCacheBypassThresholdBytes)
    co_return encode_config_reply(request_id, render_config_json_members(ctx, config));
  service::ResponseCacheKey cache_key("nacos query");
  cache_key.add_release(&config);
  service::CachedResponsePtr members = service::find_cached_response(registry_.services_, cache_key);
  if (!members) {
    CO_TRY(members, co_await service::get_or_build_response(
                        registry_.services_, ctx.quota_owner(), cache_key, config.content.size(),
                        [&] { return service::CachedResponse{render_config_json_members(ctx, config)}; }));
  }
  co_return encode_config_reply(request_id, members->bytes);
}

Task<Result<std::string>> GrpcClient::publish(const service::RequestContext& ctx, const json::object& request) {
  CO_TRY(const ConfigAddress address, resolve_config_id(registry_.services_, parse_config_id(request)));
  CO_TRYV(co_await nacos::publish_config(registry_.services_, ctx, address, parse_publish_request(request)));
  co_return encode_success_reply("ConfigPublishResponse", get_string(request, "requestId"));
}

Task<Result<std::string>> GrpcClient::remove(const service::RequestContext& ctx, const json::object& request) {
  CO_TRY(const ConfigAddress address, resolve_config_id(registry_.services_, parse_config_id(request)));
  CO_TRYV(co_await nacos::remove_config(registry_.services_, ctx, address));
  co_return encode_success_reply("ConfigRemoveResponse", get_string(request, "requestId"));
}

// Registers the client for each config, and returns the configs whose current version it does not have. Configs that it
// may not read are skipped, so that the others still work; permission_denied when none is left.
Task<Result<std::string>> GrpcClient::listen(const service::RequestContext& ctx, const json::object& request) {
  const json::value* const listen_flag = request.if_contains("listen");
  const bool is_subscribe = listen_flag == nullptr || !listen_flag->is_bool() || listen_flag->get_bool();
  const json::value* const contexts = request.if_contains("configListenContexts");
  std::string changed;
  Result<> status;
  bool any = false;
  if (contexts != nullptr && contexts->is_array()) {
    std::size_t handled = 0;
    for (const json::value& value : contexts->get_array()) {
      if (++handled % kListenBatchSize == 0) co_await asio::post(registry_.services_.io, asio::use_awaitable);
      if (!value.is_object() || !subscriber_) continue;
      const json::object& entry = value.get_object();
      const ConfigId config_id = parse_config_id(entry);
      if (!is_subscribe) {
        subscriber_->unsubscribe(config_id);
        continue;
      }
      const auto found = resolve_config_id(registry_.services_, config_id);
      if (!found) {
        if (status) status = fail(found.error());
        continue;
      }
      const ConfigAddress& address = *found;
      if (!ctx.caller->has_permission(Permission::read, address.environment, address.application)) {
        subscriber_->mark_fetched(config_id);
        subscriber_->disconnect_on_mapping_change();
        // Only the first denial in a request is audited.
        if (status || status.error().code == Code::invalid_argument)
          status = service::authorize(registry_.services_, ctx, Permission::read, AuditAction::config_watch, address);
        continue;
      }
      any = true;
      const auto md5 = find_content_md5(registry_.services_, ctx, address, ctx.instance);
      if (!md5) {  // The content is withheld, which the client learns from its query.
        subscriber_->disconnect_on_mapping_change();
        subscriber_->mark_fetched(config_id);
        continue;
      }
      CO_TRYV(subscriber_->subscribe(ctx.session, config_id, address));
      subscriber_->set_instance(ctx.instance);
      const std::string client_md5 = get_string(entry, "md5");
      subscriber_->record_instance_wait(build_requester(ctx, config_id), config_id,
                                        infer_client_revision(registry_.services_, *md5, client_md5));
      if (*md5 == client_md5) {
        subscriber_->mark_fetched(config_id);
        continue;
      }
      // Also if the response names the config: the Rust client ignores the response to its first request.
      subscriber_->schedule_push(config_id);
      // This node may be behind, and must not take the client back to an older release.
      if (is_up_to_date_ || client_md5.empty()) {
        changed +=
            fmt::format(R"({}{{"dataId":{},"group":{},"tenant":{}}})", changed.empty() ? "" : ",",
                        quote_json(config_id.data_id), quote_json(config_id.group), quote_json(config_id.tenant));
      }
    }
  }
  if (!any && !status) co_return fail(std::move(status).error());
  if (!changed.empty()) co_await service::await_propagation(registry_.services_, registry_.services_.view.revision());
  co_return encode_success_reply("ConfigChangeBatchListenResponse", get_string(request, "requestId"),
                                 fmt::format(R"(,"changedConfigs":[{}])", changed));
}

Task<Result<std::string>> GrpcClient::fuzzy_watch(const service::RequestContext& ctx, const json::object& request) {
  constexpr std::string_view kResponse = "ConfigFuzzyWatchResponse";
  if (!subscriber_) co_return fail(Code::unavailable, "the stream of the client is closed");
  subscriber_->disconnect_on_mapping_change();
  if (!fuzzy_watches_) fuzzy_watches_ = std::make_shared<FuzzyWatchSet>(registry_.services_, peer_);
  const auto watches = fuzzy_watches_;  // the stream may be closed meanwhile
  const std::string type = get_string(request, "watchType"), request_id = get_string(request, "requestId");
  if (type == "CANCEL_WATCH") {
    watches->unwatch(get_string(request, "groupKeyPattern"));
    co_return encode_success_reply(kResponse, request_id);
  }
  if (type != "WATCH") co_return fail(Code::invalid_argument, "watchType must be WATCH or CANCEL_WATCH");
  CO_TRY(const auto exceeded, co_await watches->watch(ctx, parse_fuzzy_watch(request), is_up_to_date_));
  if (exceeded) co_return encode_error_reply(kResponse, request_id, exceeded->code, exceeded->message);
  co_return encode_success_reply(kResponse, request_id);
}

service::Requester GrpcClient::build_requester(const service::RequestContext& ctx, const ConfigId& config_id) const {
  return {.caller = *ctx.caller,
          .protocol = kProtocol.name,
          .client_ip = ctx.client_ip,
          .user_agent = name_,
          .instance = ctx.instance,
          .requested_names = config_id.to_requested_names()};
}

// --- GrpcClientRegistry ---

std::unique_ptr<grpc::Service> GrpcClientRegistry::accept_client(grpc::Peer& peer) {
  return std::make_unique<GrpcClient>(*this, peer);
}

Task<http::Response> GrpcClientRegistry::handle_forwarded_request(http::Request& request) {
  struct ForwardedPeer final : grpc::Peer {
    explicit ForwardedPeer(const std::string& ip) : client(ip) {}
    const std::string& remote_address() const override { return client; }
    bool send(std::string) override { return false; }
    void close() override {}
    const std::string& client;
  } peer(request.remote_address);
  GrpcClient client(*this, peer, request.forwarding_info->server_name);
  Result<std::string> reply = co_await client.handle_forwarded_write(request.body);
  if (!reply) co_return http::Response::error(reply.error(), request.request_id);
  co_return http::Response(200).set_body(*std::move(reply));
}

}  // namespace cc::api::nacos
