#include "model/changes/overlay.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/check.h"
#include "base/text/text.h"
#include "model/encrypted_content.h"
#include "model/errors.h"

namespace cc {
namespace {

constexpr std::size_t kMaxLayers = 64;  // The bits of Layer::overlaps.
constexpr std::size_t kMaxHistoryAudiences = kMaxLayers * OverlayHistory::kMaxGenerations;
static_assert(2 * kMaxOverlappingChanges <= kMaxLayers);

// Returns a copy of the release for instances that have had its content since `revision`.
ReleasePtr copy_with_revision(const Release& release, Revision revision, Revision content_id) {
  const auto copy = [&](const Release& from, std::string_view suffix) {
    auto clone = std::make_shared<Release>(from);
    clone->overlay = nullptr;
    clone->revision = revision;
    clone->etag = fmt::format("\"{}{}{}{}\"", revision, kOverlayEtagSuffix, content_id, suffix);
    return clone;
  };
  auto result = copy(release, "");
  if (release.revealed_copy) result->revealed_copy = copy(*release.revealed_copy, kRevealedEtagSuffix);
  return result;
}

// Returns the index of the layer whose content an instance gets, or the number of layers if it gets the published one.
std::size_t select_layer(const OverlayHistory::Generation& generation, const auto& is_in_audience) {
  std::uint64_t taken = 0;
  for (std::size_t i = 0; i < generation.layers.size(); ++i) {
    const OverlayHistory::Layer& layer = generation.layers[i];
    if ((layer.overlaps & taken) != 0 || !is_in_audience(layer.audience)) continue;
    if (layer.content_id != 0) return i;
    taken |= std::uint64_t{1} << i;
  }
  return generation.layers.size();
}

Revision layer_content_id(const OverlayHistory::Generation& generation, std::size_t layer) {
  return layer == generation.layers.size() ? generation.published_content_id : generation.layers[layer].content_id;
}

}  // namespace

Result<OverlayHistory> OverlayHistory::parse(std::string_view text) {
  OverlayHistory history;
  try {
    const boost::json::value value = boost::json::parse(text);
    for (const boost::json::value& audience : value.at("audiences").as_array()) {
      TRY(history.audiences_.emplace_back(), parse_audience(boost::json::serialize(audience)));
    }
    for (const boost::json::value& item : value.at("generations").as_array()) {
      const auto numbers = boost::json::value_to<std::vector<std::uint64_t>>(item);
      Generation generation{.revision = numbers.at(0), .published_content_id = numbers.at(1)};
      for (std::size_t i = 2; i < numbers.size(); i += 4) {
        if (numbers.at(i + 3) >= history.audiences_.size() || generation.layers.size() == kMaxLayers)
          return fail(errors::AudienceCorrupt{});
        generation.layers.push_back({.change = numbers[i],
                                     .content_id = numbers[i + 1],
                                     .overlaps = numbers[i + 2],
                                     .audience = static_cast<std::uint32_t>(numbers[i + 3])});
      }
      history.generations_.push_back(std::move(generation));
    }
  } catch (const std::exception&) {
    return fail(errors::AudienceCorrupt{});
  }
  if (history.generations_.empty() || history.audiences_.size() > kMaxHistoryAudiences)
    return fail(errors::AudienceCorrupt{});
  return history;
}

std::string OverlayHistory::serialize() const {
  boost::json::array audiences, generations;
  for (const Audience& audience : audiences_)
    audiences.push_back(boost::json::parse(cc::serialize(audience)));
  for (const Generation& generation : generations_) {
    std::vector<std::uint64_t> numbers{generation.revision, generation.published_content_id};
    for (const Layer& layer : generation.layers)
      numbers.insert(numbers.end(), {layer.change, layer.content_id, layer.overlaps, layer.audience});
    generations.push_back(boost::json::value_from(numbers));
  }
  return boost::json::serialize(
      boost::json::object{{"audiences", std::move(audiences)}, {"generations", std::move(generations)}});
}

bool OverlayHistory::add(Generation next, const std::vector<Audience>& audiences) {
  CHECK(next.layers.size() <= kMaxLayers, next.layers.size());
  for (Layer& layer : next.layers) {
    const Audience& audience = audiences.at(layer.audience);
    layer.audience = static_cast<std::uint32_t>(std::ranges::find(audiences_, audience) - audiences_.begin());
    if (layer.audience == audiences_.size()) audiences_.push_back(audience);
  }
  if (next.published_content_id == latest().published_content_id && next.layers == latest().layers) return false;
  generations_.push_back(std::move(next));
  if (generations_.size() > kMaxGenerations) generations_.erase(generations_.begin());
  remove_unused_audiences();
  return true;
}

void OverlayHistory::restart(Revision revision) {
  generations_.erase(generations_.begin(), generations_.end() - 1);
  generations_.front().revision = revision;
  remove_unused_audiences();
}

void OverlayHistory::remove_unused_audiences() {
  std::vector<Audience> used;
  std::vector<std::optional<std::uint32_t>> new_indexes(audiences_.size());
  for (Generation& generation : generations_) {
    for (Layer& layer : generation.layers) {
      auto& new_index = new_indexes.at(layer.audience);
      if (!new_index) {
        new_index = static_cast<std::uint32_t>(used.size());
        used.push_back(std::move(audiences_.at(layer.audience)));
      }
      layer.audience = *new_index;
    }
  }
  audiences_ = std::move(used);
}

Overlay::Overlay(OverlayHistory history, std::vector<ReleasePtr> contents)
    : history_(std::move(history)), contents_(std::move(contents)) {
  CHECK(contents_.size() == history_.latest().layers.size(), contents_.size());
  for (const Audience& audience : history_.audiences()) {
    matchers_.emplace_back(audience);
    for (const std::string& label : audience.labels)
      has_labels_ = has_labels_ || !label.starts_with(kApplicationLabelPrefix);
  }
  cache_ = std::make_unique<CachedRelease[]>(history_.generations().size() * (contents_.size() + 1));
}

Overlay::~Overlay() = default;

std::shared_ptr<const Overlay> Overlay::with_contents(std::vector<ReleasePtr> contents) const {
  return std::make_shared<const Overlay>(history_, std::move(contents));
}

ReleasePtr Overlay::find(ChangeNumber change) const {
  const auto& layers = history_.latest().layers;
  const auto it = std::ranges::find(layers, change, &OverlayHistory::Layer::change);
  return it == layers.end() ? nullptr : contents_[static_cast<std::size_t>(it - layers.begin())];
}

std::vector<ChangeNumber> Overlay::changes() const {
  std::vector<ChangeNumber> numbers;
  for (const OverlayHistory::Layer& layer : history_.latest().layers) {
    if (layer.change != 0 && layer.content_id != 0 && std::ranges::count(numbers, layer.change) == 0)
      numbers.push_back(layer.change);
  }
  return numbers;
}

Overlay::Choice Overlay::choose(const InstanceIdentity& identity) const {
  std::array<signed char, kMaxHistoryAudiences> known{};  // 0 until the audience has been compared with the instance.
  const auto is_in_audience = [&](std::uint32_t audience) {
    if (known[audience] == 0) known[audience] = matchers_[audience].matches(identity) ? 1 : -1;
    return known[audience] > 0;
  };
  const auto& generations = history_.generations();
  Choice choice{.layer = select_layer(generations.back(), is_in_audience), .generation = generations.size() - 1};
  const Revision content = layer_content_id(generations.back(), choice.layer);
  for (; choice.generation > 0; --choice.generation) {
    const OverlayHistory::Generation& previous = generations[choice.generation - 1];
    if (layer_content_id(previous, select_layer(previous, is_in_audience)) != content) break;
  }
  return choice;
}

bool Overlay::is_ambiguous(const InstanceIdentity& identity) const {
  return identity.visibility == InstanceIdentity::Visibility::any ||
         (identity.visibility == InstanceIdentity::Visibility::unlabelled && has_labels_);
}

ReleasePtr Overlay::select_release(const ReleasePtr& published, const InstanceIdentity& identity) const {
  if (identity.visibility != InstanceIdentity::Visibility::matching) return published;
  const Choice choice = choose(identity);
  const bool is_published = choice.layer == contents_.size();
  const Revision since = history_.generations()[choice.generation].revision;
  if (is_published && since == published->revision) return published;
  CachedRelease& cached = cache_[choice.generation * (contents_.size() + 1) + choice.layer];
  std::call_once(cached.once, [&] {
    cached.release = copy_with_revision(is_published ? *published : *contents_[choice.layer], since,
                                        layer_content_id(history_.latest(), choice.layer));
  });
  return cached.release;
}

Revision Overlay::select_revision(Revision published, const InstanceIdentity& identity) const {
  if (identity.visibility == InstanceIdentity::Visibility::published_only) return published;
  if (is_ambiguous(identity)) return last_change_revision();
  return history_.generations()[choose(identity).generation].revision;
}

bool Overlay::is_deleted_for(bool is_tombstone, const InstanceIdentity& identity) const {
  if (identity.visibility == InstanceIdentity::Visibility::published_only) return is_tombstone;
  if (is_ambiguous(identity))
    return is_tombstone &&
           std::ranges::all_of(contents_, [](const ReleasePtr& edit) { return !edit || edit->deleted; });
  const std::size_t layer = choose(identity).layer;
  return layer == contents_.size() ? is_tombstone : contents_[layer]->deleted;
}

bool Overlay::is_initial_canary(const InstanceIdentity& identity) const {
  if (identity.visibility != InstanceIdentity::Visibility::matching) return false;
  const std::size_t layer = choose(identity).layer;
  return layer != contents_.size() && !matchers_[history_.latest().layers[layer].audience].has_slots();
}

bool Overlay::withholds_from(const InstanceIdentity& identity) const {
  if (identity.visibility != InstanceIdentity::Visibility::matching) return false;
  return std::ranges::any_of(history_.latest().layers, [&](const OverlayHistory::Layer& layer) {
    return layer.change == 0 && matchers_[layer.audience].matches(identity);
  });
}

Revision content_id(const Release& release) {
  if (!has_overlay_etag(release)) return release.overlay ? release.overlay->published_content_id() : release.revision;
  const std::string_view rest =
      std::string_view(release.etag).substr(release.etag.find(kOverlayEtagSuffix) + kOverlayEtagSuffix.size());
  return parse_uint(rest.substr(0, rest.find_first_not_of("0123456789")), "content").value_or(0);
}

}  // namespace cc
