#include "server/service/checks/warning_collector.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <iterator>
#include <memory>
#include <set>
#include <span>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "documents/diff/changed_excerpt.h"
#include "documents/formats/format.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/content_policy.h"
#include "server/service/checks/edit_effects.h"
#include "server/service/checks/errors.h"
#include "server/service/checks/import_check.h"
#include "server/service/checks/merge_check.h"
#include "server/service/reads/property_sources.h"
#include "server/service/response_queue.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_access.h"
#include "server/service/secrets/secret_outline.h"

namespace cc::service {
namespace {

using ExistencePredicate = std::function<bool(const ConfigAddress&)>;
using ProposedContent = std::optional<WarningCollector::Content>;  // unset for a deletion

// In a cluster with more configs, each is compared only with its own release, unless the publish adds a config or a
// key, and programs merge them.
constexpr std::size_t kMaxComparedConfigs = 200;
// For all applications of a request, so that a large import does not time out.
constexpr std::size_t kMaxComparedBytes = 16u << 20;

// Finds the effects of the edits of one application.
class EditComparison {
 public:
  EditComparison(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& scope,
                 std::size_t& remaining_bytes, bool may_use_excerpts)
      : services_(services),
        ctx_(ctx),
        scope_(scope),
        remaining_bytes_(remaining_bytes),
        may_use_excerpts_(may_use_excerpts) {}

  // `content` must outlive this object.
  void add_edit(const ConfigAddress& address, const ProposedContent& content) {
    if (!ctx_.caller->has_permission(Permission::read, address)) return;
    const view::PackedRelease* const published = services_.view.find_packed(address.to_string());
    Source source{.edit = &content};
    if (published != nullptr && !published->is_deleted()) source.published = view::PackedReleasePtr(published);
    add_config(address, std::move(source));
    ComparedConfig& config = configs_.back();
    config.is_edited = true;
    config.after = {};
    if (content) config.after = {.has_keys = can_flatten(content->format), .format = content->format};
    sources_.back().is_changed = !content || !is_known(sources_.back()) || content->is_secret ||
                                 published->format() != content->format ||
                                 published->content_size() != content->text.size() ||
                                 content_unless_secret(*published->unpack()) != content->text;
    ++edit_count_;
    if (sources_.back().is_changed) ++changed_count_;
  }

  // `will_exist` also knows the edits of other applications in the same request.
  Task<Result<>> run(const ExistencePredicate& will_exist) {
    if (changed_count_ == 0) co_return Result<>{};
    // Text concerns no other config, unless it replaces one of `default`.
    const auto concerns_others = [](const ComparedConfig& config) {
      return config.before.has_keys || config.after.has_keys || config.address.cluster != "default";
    };
    bool has_all = false;
    if (std::ranges::any_of(configs_, concerns_others)) {
      has_all = add_others(scope_.application, kMaxComparedConfigs);
      if (!has_all && std::ranges::any_of(configs_, gains_keys)) has_all = co_await add_others_if_merged();
    }
    for (std::size_t i = 0; i < edit_count_; ++i)
      if (sources_[i].is_changed) CO_TRYV(co_await compare_edit(i));
    if (!has_all && std::ranges::none_of(configs_, gains_keys) && std::ranges::any_of(configs_, adds_key))
      has_all = co_await add_others_if_merged();
    CO_TRYV(co_await warn_of_left_out(has_all));
    if (has_all) {
      objection = check_imports(configs_, will_exist);
      CO_TRYV(co_await compare_with_secrets(will_exist));
    }
    const auto has_removed = [](const ComparedConfig& config) { return !config.removed_keys.empty(); };
    const auto has_changed = [](const ComparedConfig& config) { return !config.changed_keys.empty(); };
    const bool removes_keys = std::ranges::any_of(configs_, has_removed);
    if (!has_all || !(removes_keys || (configs_.size() > 1 && std::ranges::any_of(configs_, has_changed))))
      co_return Result<>{};
    const std::string shared(readable_shared_application(services_, ctx_, scope_.environment));
    if (removes_keys && !shared.empty() && shared != scope_.application) add_others(shared, kMaxComparedConfigs);
    for (std::size_t i = 0; i < configs_.size(); ++i)
      if (!sources_[i].is_changed) CO_TRYV(co_await load_published(i));
    const lint::ParserSpecs parsers = configured_parsers(services_.user_directory->publish_rules(), scope_.application);
    const bool is_for_spring = std::ranges::count(parsers, "spring-boot", &lint::ParserSpec::name) != 0;
    constexpr std::size_t kMaxInlineBytes = 16u << 10, kMaxInlineConfigs = 16;
    const bool is_cheap =
        !has_costly_content_ && loaded_bytes_ <= kMaxInlineBytes && configs_.size() <= kMaxInlineConfigs;
    // Most publishes only change keys that no other config has. Variables also meet keys with other spellings.
    const bool may_change_merge = std::ranges::any_of(configs_, [](const ComparedConfig& config) {
      return config.before.has_keys != config.after.has_keys || config.after.format == ConfigFormat::env ||
             (config.is_edited && config.address.name == MergeDeclaration::kConfigName);
    });
    co_return co_await run_job(
        is_cheap, loaded_bytes_ <= 16 * kMaxInlineBytes ? WorkKind::validate : WorkKind::parse, [&] {
          warn_of_moved_keys(configs_);
          if (warn_of_hidden_keys(configs_, is_for_spring) || may_change_merge)
            objection = find_merge_objection(configs_, scope_).or_else([&] { return objection; });
          warn_of_lost_placeholders(configs_, scope_.application);
        });
  }

  std::optional<MergeObjection> objection;  // run() sets it.

  // Parsing a config costs as much as the rest of its publish. Its changed part is enough to show that there is
  // nothing to warn of, but not to word a warning.
  bool needs_whole_contents() const {
    const auto has_warnings = [](const ComparedConfig& config) { return !config.warnings.empty(); };
    return has_used_excerpts_ && (may_lose_placeholder_ || objection || std::ranges::any_of(configs_, has_warnings));
  }

  void move_warnings_to(WarningsByAddress& warnings) {
    for (ComparedConfig& config : std::span(configs_).first(edit_count_))
      if (!config.warnings.empty()) warnings[config.address.to_string()] = std::move(config.warnings);
  }

 private:
  // Owns what the ComparedConfig with the same index points to.
  struct Source {
    view::PackedReleasePtr published{};
    const ProposedContent* edit = nullptr;
    bool is_changed = false;
    FlatConfigPtr parsed_before{};
    std::unique_ptr<FlatDocuments> parsed_after{};
  };

  static bool is_known(const Source& source) { return source.published && !source.published->is_secret(); }

  void add_config(ConfigAddress address, Source source) {
    ComparedConfig::State state;
    if (source.published)
      state = {.has_keys = can_flatten(source.published->format()), .format = source.published->format()};
    if (address.cluster == "default") default_index_by_name_.try_emplace(address.name, configs_.size());
    configs_.push_back({.address = std::move(address), .before = state, .after = state});
    sources_.push_back(std::move(source));
  }

  // Returns the configs of all clusters, or else of `default` and the edited ones, or nullopt if one has too many.
  std::optional<std::vector<view::PackedReleasePtr>> list_configs(const std::string& application,
                                                                  std::size_t limit) const {
    const std::string prefix = scope_.environment + '/' + application + '/';
    auto listed = services_.view.list_by_prefix(prefix, "", limit);
    if (listed.size() < limit) return listed;
    std::set<std::string_view> clusters{"default"};
    for (const ComparedConfig& config : std::span(configs_).first(edit_count_))
      clusters.insert(config.address.cluster);
    const std::string_view first = split_config_address(listed.front()->address()).cluster;
    if (first == split_config_address(listed.back()->address()).cluster && clusters.contains(first))
      return std::nullopt;
    listed.clear();
    for (const std::string_view cluster : clusters) {
      auto more = services_.view.list_by_prefix(prefix + std::string(cluster) + '/', "", limit);
      if (more.size() == limit) return std::nullopt;
      std::ranges::move(more, std::back_inserter(listed));
    }
    return listed;
  }

  // Adds the configs with keys that are not edited. Returns false if they are too many.
  bool add_others(const std::string& application, std::size_t limit) {
    auto listed = edit_count_ < limit ? list_configs(application, limit) : std::nullopt;
    if (!listed) return false;
    if (!ctx_.caller->has_permission(Permission::read, scope_.environment, application)) return true;
    for (view::PackedReleasePtr& release : *listed) {
      if (!can_flatten(release->format())) continue;
      ConfigAddress address = ConfigAddress::from_parts(split_config_address(release->address()));
      if (std::ranges::count(std::span(configs_).first(edit_count_), address, &ComparedConfig::address) == 0)
        add_config(std::move(address), {.published = std::move(release)});
    }
    return true;
  }

  static bool gains_keys(const ComparedConfig& config) { return config.after.has_keys && !config.before.has_keys; }

  static bool adds_key(const ComparedConfig& config) {
    return gains_keys(config) || std::ranges::any_of(config.changed_keys, &EditedKey::is_new);
  }

  // Like add_others(), for a large application. Sets `objection` if a cluster would get too many configs.
  Task<bool> add_others_if_merged() {
    constexpr std::size_t kMaxCountedConfigs = 2 * kMaxMergedConfigs;
    const ConfigAddress created = std::ranges::find_if(configs_, adds_key)->address;
    const std::string scope = created.environment + '/' + created.application + '/' + created.cluster;
    auto count =
        std::ranges::count_if(services_.view.list_by_prefix(scope + '/', "", kMaxCountedConfigs),
                              [](const view::PackedReleasePtr& other) { return can_flatten(other->format()); });
    if (std::cmp_greater(count, kMaxMergedConfigs) ||
        co_await find_application_readers(services_, ctx_, scope_) != ApplicationReaders::merging)
      co_return false;
    for (const ComparedConfig& config : configs_)
      if (config.address.cluster == created.cluster) count += int{config.after.has_keys} - int{config.before.has_keys};
    if (std::cmp_less_equal(count, kMaxMergedConfigs)) co_return add_others(scope_.application, kMaxCountedConfigs);
    objection = {errors::MergeTooLarge{.scope = scope, .limit = kMaxMergedConfigs}};
    co_return false;
  }

  std::optional<MergeObjection> check_imports(std::span<const ComparedConfig> configs,
                                              const ExistencePredicate& will_exist) const {
    const std::string shared(ctx_.caller->shared_application);
    if (!ctx_.caller->has_permission(Permission::read, scope_.environment, shared)) return std::nullopt;
    return find_missing_import(configs, shared, will_exist);
  }

  // Sets `objection` if there is one that only the keys of secret configs show. They get no other warnings.
  Task<Result<>> compare_with_secrets(const ExistencePredicate& will_exist) {
    const auto may = [&](Permission permission) {
      return ctx_.caller->has_permission(permission, scope_.environment, scope_.application);
    };
    // An objection confirms that a secret has a key. A publisher could otherwise override that key unawares.
    const bool may_reveal = may(Permission::reveal);
    if (!may_reveal && !may(Permission::publish)) co_return Result<>{};
    std::vector<std::pair<std::size_t, ReleasePtr>> secrets;
    for (std::size_t i = 0; i < configs_.size(); ++i) {
      const Source& source = sources_[i];
      const bool is_secret_edit = source.edit != nullptr && *source.edit && (*source.edit)->is_secret;
      if (is_secret_edit || (source.published && !is_known(source)))
        secrets.emplace_back(i, source.published ? source.published->unpack() : nullptr);
    }
    // Masked values differ from all others anyway, so another value of a plain key changes nothing.
    if (secrets.empty() ||
        (!may_reveal && secrets.front().first >= edit_count_ && std::ranges::none_of(configs_, adds_key)))
      co_return Result<>{};
    for (std::size_t i = 0; i < configs_.size(); ++i)
      if (!sources_[i].is_changed) CO_TRYV(co_await load_published(i));
    std::vector<ComparedConfig> configs = configs_;
    std::deque<FlatDocuments> outlines;
    const auto keep = [&](Result<FlatDocuments> outline) {
      return outline ? &outlines.emplace_back(*std::move(outline)) : nullptr;
    };
    CO_TRYV(co_await run_job(false, WorkKind::validate, [&] {
      for (const auto& [index, release] : secrets) {
        ComparedConfig& config = configs[index];
        config.is_outline = true;
        if (config.before.has_keys && try_charge(release->size_bytes))
          config.before.documents = keep(outline_secret(ctx_, *release));
        if (!config.is_edited) {
          config.after = config.before;
        } else if (config.after.has_keys) {
          // Without the former keys, what was ambiguous before would seem new.
          const bool is_comparable = !config.before.has_keys || config.before.documents != nullptr;
          const WarningCollector::Content& content = **sources_[index].edit;
          config.after.documents =
              is_comparable ? keep(outline_secret(ctx_, config.address, content.format, content.text)) : nullptr;
          compare_keys(config.before, config);
        }
      }
      objection = find_merge_objection(configs, scope_).or_else([&] { return objection; });
    }));
    if (!objection) objection = check_imports(configs, will_exist);
    // An objection that rests on a published secret's values is audited like a read of them.
    for (const auto& [index, release] : secrets) {
      if (objection && release && release->is_secret &&
          (release->address_text == objection->address || release->address_text == objection->other))
        std::ignore = authorize_secret_reveal(ctx_, release->address_text, release->number);
    }
    co_return Result<>{};
  }

  Task<Result<>> warn_of_left_out(bool has_all) {
    for (std::size_t i = 0; i < configs_.size(); ++i) {
      if (configs_[i].address.name == MergeDeclaration::kConfigName && !sources_[i].is_changed)
        CO_TRYV(co_await load_published(i));
    }
    for (std::size_t i = 0; i < edit_count_; ++i) {
      ComparedConfig& config = configs_[i];
      // Who keeps a template as text needs to hear that only once.
      const bool stays_text = sources_[i].published && !config.before.has_keys && !config.after.has_keys &&
                              format_from_extension(config.address.name) != ConfigFormat::env;
      if (!sources_[i].is_changed || !*sources_[i].edit || stays_text) continue;
      // Without the other names, only a config that is text is certainly left out.
      if ((has_all && edit_count_ < kMaxComparedConfigs) || !config.after.has_keys)
        warn_if_not_merged(configs_, config);
    }
    co_return Result<>{};
  }

  bool try_charge(std::size_t bytes) {
    if (bytes > remaining_bytes_) return false;
    remaining_bytes_ -= bytes;
    return true;
  }

  Task<Result<>> run_job(bool is_cheap, WorkKind kind, std::function<void()> job) {
    if (is_cheap) return run_with_cpu_budget(services_, ctx_, std::move(job));
    return run_worker_job(services_, ctx_, kind, [job = std::move(job)](const Deadline&) { job(); });
  }

  // A release that cannot be parsed stays unknown.
  Task<Result<>> load_published(std::size_t index) {
    Source& source = sources_[index];
    if (!configs_[index].before.has_keys || !is_known(source) || source.parsed_before ||
        !try_charge(source.published->content_size()))
      co_return Result<>{};
    ReleasePtr release = source.published->unpack();
    const WorkKind kind = select_parse_work_kind(content_unless_secret(*release));
    auto parsed = co_await services_.flat_config_cache.get_or_parse(services_, ctx_, std::move(release), kind,
                                                                    /*should_store=*/!source.is_changed);
    if (!parsed) co_return parsed.error().code == Code::timeout ? Result<>(fail(parsed.error())) : Result<>{};
    source.parsed_before = *std::move(parsed);
    loaded_bytes_ += source.parsed_before->memory_bytes;
    configs_[index].before.documents = &source.parsed_before->documents;
    if (!source.is_changed) configs_[index].after = configs_[index].before;
    co_return Result<>{};
  }

  // A new config of a cluster replaces the one in `default`.
  std::size_t find_replaced(std::size_t index) const {
    if (sources_[index].published) return index;
    const auto found = default_index_by_name_.find(configs_[index].address.name);
    return found == default_index_by_name_.end() ? index : found->second;
  }

  // Sets `has_used_excerpts_` if that has worked. Blocks.
  void compare_excerpts(std::size_t index, std::string_view before, std::string_view after) {
    ComparedConfig& config = configs_[index];
    const auto excerpts = excerpt_changed_entries(config.after.format, before, after);
    if (!excerpts || (*excerpts)[1].size() > after.size() / 2) return;
    auto old_part = flatten_config(config.after.format, (*excerpts)[0]),
         new_part = flatten_config(config.after.format, (*excerpts)[1]);
    if (!old_part || !new_part) return;
    Source& source = sources_[index];
    source.parsed_before =
        std::make_shared<const FlatConfig>(FlatConfig{.release = {}, .documents = *std::move(old_part)});
    source.parsed_after = std::make_unique<FlatDocuments>(*std::move(new_part));
    config.before.documents = &source.parsed_before->documents;
    config.after.documents = source.parsed_after.get();
    compare_keys(config.before, config);
    loaded_bytes_ += (*excerpts)[0].size() + (*excerpts)[1].size();
    has_used_excerpts_ = true;
    may_lose_placeholder_ = !config.removed_keys.empty() && after.contains('$');
  }

  Task<Result<>> compare_edit(std::size_t index) {
    const std::size_t replaced = find_replaced(index);
    ComparedConfig& config = configs_[index];
    const ProposedContent& content = *sources_[index].edit;
    const std::string_view text = content ? std::string_view(content->text) : "";
    // A config that is alone has nothing to be compared with, but its imports are checked.
    const bool is_alone = configs_.size() == 1 && !text.contains("import");
    if (!configs_[replaced].before.has_keys && (is_alone || !config.after.has_keys)) co_return Result<>{};
    if ((content && content->is_secret) || !try_charge(text.size())) co_return Result<>{};
    if (may_use_excerpts_ && config.after.has_keys && is_known(sources_[index]) &&
        config.address.name != MergeDeclaration::kConfigName && config.before.format == config.after.format &&
        changed_count_ == 1) {
      const ReleasePtr published = sources_[index].published->unpack();
      const std::string& published_text = content_unless_secret(*published);
      const bool is_small = is_cheap_to_parse(text) && is_cheap_to_parse(published_text);
      CO_TRYV(co_await run_job(is_small, select_parse_work_kind(text),
                               [&] { compare_excerpts(index, published_text, text); }));
      if (has_used_excerpts_) co_return Result<>{};
    }
    CO_TRYV(co_await load_published(replaced));
    const FlatConfigPtr& before = sources_[replaced].parsed_before;
    const bool is_cheap = is_cheap_to_parse(text) && (!before || before->memory_bytes <= 16u << 10);
    has_costly_content_ = has_costly_content_ || !is_cheap;
    loaded_bytes_ += text.size();
    co_return co_await run_job(is_cheap, select_parse_work_kind(text), [&] {
      if (config.after.has_keys) {
        auto documents = flatten_config_with_lines(config.after.format, text);
        if (!documents) return;
        sources_[index].parsed_after = std::make_unique<FlatDocuments>(*std::move(documents));
        config.after.documents = sources_[index].parsed_after.get();
      }
      compare_keys(configs_[replaced].before, config);
    });
  }

  ServiceContext& services_;
  const RequestContext& ctx_;
  const ConfigAddress& scope_;
  std::size_t& remaining_bytes_;
  const bool may_use_excerpts_;
  std::vector<ComparedConfig> configs_;  // the edited ones come first
  std::vector<Source> sources_;
  std::unordered_map<std::string, std::size_t> default_index_by_name_;
  std::size_t edit_count_ = 0, changed_count_ = 0, loaded_bytes_ = 0;
  bool has_used_excerpts_ = false, has_costly_content_ = false, may_lose_placeholder_ = false;
};

}  // namespace

Task<void> WarningCollector::compare_with_published(ServiceContext& services, const RequestContext& ctx) {
  effects_.clear();
  refusals_.clear();
  if (ctx.is_urgent) co_return;  // A rollback must not wait for advice.
  std::size_t remaining_bytes = kMaxComparedBytes;
  const ExistencePredicate will_exist = [&](const ConfigAddress& address) -> bool {
    if (const auto edit = edits_.find(address); edit != edits_.end()) return edit->second.has_value();
    const view::PackedRelease* const published = services.view.find_packed(address.to_string());
    return published != nullptr && !published->is_deleted();
  };
  for (auto begin = edits_.begin(), end = begin; begin != edits_.end(); begin = end) {
    const ConfigAddress& scope = begin->first;
    end = std::find_if(begin, edits_.end(), [&](const auto& edit) {
      return edit.first.environment != scope.environment || edit.first.application != scope.application;
    });
    for (const bool may_use_excerpts : {true, false}) {
      EditComparison comparison(services, ctx, scope, remaining_bytes, may_use_excerpts);
      for (auto edit = begin; edit != end; ++edit)
        comparison.add_edit(edit->first, edit->second);
      if (!co_await comparison.run(will_exist)) co_return;
      if (comparison.needs_whole_contents()) continue;
      comparison.move_warnings_to(effects_);
      if (!comparison.objection) break;
      const auto& [error, may_leak, is_first, address, warning_code, other] = *comparison.objection;
      const ApplicationReaders readers = co_await find_application_readers(services, ctx, scope);
      if (readers == ApplicationReaders::single_configs) break;
      if (readers == ApplicationReaders::merging) refusals_.emplace(Source::export_files, error);
      if (may_leak) refusals_.emplace(Source::edits, error);
      if (is_first) refusals_.emplace(Source::directory, error);
      const bool is_edited =
          std::any_of(begin, end, [&](const auto& edit) { return edit.first.to_string() == address; });
      const LocalizedMessage message{.reason = error.reason, .values = error.values};
      effects_[is_edited ? address : scope.to_string()].push_back(
          {.code = warning_code, .message = error.message, .localized_message = message});
      break;
    }
  }
}

Result<> WarningCollector::check_merges(const RequestContext& ctx, Source source) const {
  if (refusals_.empty() || refusals_.begin()->first > source || !ctx.emergency_reason.empty()) return {};
  return fail(refusals_.begin()->second);
}

WarningsByAddress WarningCollector::take_warnings() {
  WarningsByAddress warnings = std::move(effects_);
  for (auto& [address, content] : edits_) {
    if (content && !content->warnings.empty())
      std::ranges::move(content->warnings, std::back_inserter(warnings[address.to_string()]));
  }
  return warnings;
}

}  // namespace cc::service
