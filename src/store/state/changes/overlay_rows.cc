#include "store/state/changes/overlay_rows.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "model/changes/overlay.h"
#include "store/state/changes/change_rows.h"
#include "store/state/changes/withholding.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

std::optional<OverlayHistory> find_overlay_history(Database& db, const std::string& address) {
  RowCursor rows = db.query("SELECT history FROM overlay WHERE key = ?", address);
  if (!rows.next()) return std::nullopt;
  Result<OverlayHistory> history = OverlayHistory::parse(rows.get_string_view(0));
  if (!history) throw InvariantViolation(history.error().message);
  return *std::move(history);
}

void write_overlay_history(ApplyContext& context, const std::string& address, const OverlayHistory& history) {
  context.db.execute("REPLACE INTO overlay VALUES (?, ?, ?)", address, history.latest().revision, history.serialize());
  context.apply_state.addresses_with_overlay.insert(address);
}

ReleasePtr load_candidate(Database& db, ChangeNumber number, const Release& published) {
  const auto change = find_row<kChangeTable, "WHERE number = ?">(db, number);
  const auto edit = find_row<kEditTable, "WHERE change = ? AND key = ?">(db, number, published.address_text);
  if (!change || !edit || !is_in_progress(change->state))
    throw InvariantViolation("the overlay does not match the changes in progress");
  auto release = make_edit_release(*change, *edit);
  release->is_candidate = true;
  release->revision = std::max(change->start_revision, edit->content_id);  // It may have followed a publish since.
  release->etag = fmt::format("\"{}\"", release->revision);
  release->format = edit->format;
  release->is_secret = edit->secret.value_or(false);
  if (edit->remove) return release;
  release->content = read_edit_content(db, number, published.address_text).value_or("");
  release->size_bytes = release->content.size();
  release->md5 = edit->md5;
  release->sha256 = edit->sha256;
  release->create_revision = published.deleted ? change->start_revision : published.create_revision;
  release->consul_flags = edit->consul_flags.value_or(published.consul_flags);
  const bool inherits_type = edit->declared_type.empty() && !published.deleted && edit->format == published.format;
  release->declared_type = inherits_type ? published.declared_type : edit->declared_type;
  release->encrypted_data_key = edit->encrypted_data_key;
  return release;
}

// Like the edit of a change, it is a content that only some instances get. If the history has lost it since the
// experiment began, they keep the published one.
ReleasePtr load_withheld_content(Database& db, const Release& published) {
  std::shared_ptr<Release> release = read_withheld_release(db, published);
  if (!release || release->load_error) release = read_latest_release(db, published.address_text);
  release->is_candidate = true;
  release->change_number = 0;  // Its change is not in progress.
  release->create_revision = published.deleted ? release->revision : published.create_revision;
  release->consul_flags = published.consul_flags;
  return release;
}

// The layers that all configs of a group of overlapping changes have in common. `changes` is parallel to `audiences`.
struct LayerOrder {
  std::vector<const Change*> changes;
  std::vector<Audience> audiences;
  std::vector<std::uint64_t> overlaps;
};

LayerOrder order_by_precedence(const std::vector<const Change*>& group) {
  std::map<std::tuple<int, Revision, ChangeNumber>, std::pair<const Change*, const Audience*>> sorted;
  for (const Change* const change : group) {
    const auto add = [&](const Audience& audience, bool is_rollout) {
      const bool names_instances = audience.has_selector() || audience.slots.empty();
      const int rank = change->number == 0 ? -1 : is_rollout ? 2 : names_instances ? 0 : 1;
      sorted[{rank, change->precedence, change->number}] = {change, &audience};
    };
    if (change->pinned_audience) add(*change->pinned_audience, false);
    add(change->audience, change->is_rollout() || change->pinned_audience);
  }
  LayerOrder order;
  for (const auto& [key, layer] : sorted) {
    std::uint64_t overlaps = 0;
    for (std::size_t i = 0; i < order.changes.size(); ++i) {
      if (order.changes[i]->overlaps(*layer.first)) overlaps |= std::uint64_t{1} << i;
    }
    order.changes.push_back(layer.first);
    order.audiences.push_back(*layer.second);
    order.overlaps.push_back(overlaps);
  }
  return order;
}

// The views take only one event of a config for each revision, so this replaces that of a release in the same command.
void put_config_event(std::vector<ConfigChangeEvent>& events, ConfigChangeEvent event) {
  auto same = events.rbegin();
  while (same != events.rend() && same->revision == event.revision &&
         same->release->address_text != event.release->address_text)
    ++same;
  (same != events.rend() && same->revision == event.revision ? *same : events.emplace_back()) = std::move(event);
}

// `published_id` is the value in ApplyContext::touched_configs.
void update_overlay(ApplyContext& context, const std::string& address, Revision published_id, const LayerOrder& order) {
  const Revision revision = context.get_or_assign_revision();
  const std::shared_ptr<Release> release = read_latest_release(context.db, address);
  const bool is_released = release->revision == revision;
  if (is_released && order.changes.empty() && published_id == 0) {
    // All instances get the release, which already has its event.
    context.db.execute("DELETE FROM overlay WHERE key = ?", address);
    context.apply_state.addresses_with_overlay.erase(address);
    return;
  }
  OverlayHistory history = find_overlay_history(context.db, address).value_or(OverlayHistory(release->revision));
  OverlayHistory::Generation next{.revision = revision, .published_content_id = history.latest().published_content_id};
  for (std::uint32_t i = 0; i < order.changes.size(); ++i) {
    const Edit* const edit = order.changes[i]->find_edit(release->address);
    next.layers.push_back({.change = order.changes[i]->number,
                           .content_id = edit == nullptr ? 0 : edit->content_id,
                           .overlaps = order.overlaps[i],
                           .audience = i});
    // Instances that leave a gray release with the published content need no notification.
    const bool has_this_content = edit != nullptr && !edit->masked && !release->deleted &&
                                  edit->sha256 == release->sha256 && edit->format == release->format;
    if (published_id == 0 && has_this_content && edit->content_id != next.published_content_id)
      published_id = edit->content_id;
  }
  if (is_released) {
    const bool is_new_to_some = published_id != 0 && published_id != next.published_content_id;
    next.published_content_id = is_new_to_some ? published_id : revision;
  }
  if (!history.add(std::move(next), order.audiences) && !is_released) return;
  write_overlay_history(context, address, history);
  load_overlay(context.db, *release);
  put_config_event(context.apply_state.pending_changes.events, {.revision = revision, .release = release});
}

// Calls `update` for each touched config and each config that shares a group of changes with one.
void for_each_affected_config(ApplyContext& context, const auto& update) {
  std::map<std::string, Revision> remaining = context.touched_configs;
  std::set<std::pair<std::string, std::string>> scopes;
  for (const auto& [address, published_id] : remaining) {
    const ConfigAddressParts parts = split_config_address(address);
    scopes.emplace(parts.environment, parts.application);
  }
  for (const auto& [environment, application] : scopes) {
    std::vector<Change> changes = load_changes_in_progress(context.db, environment, application);
    for (Change& withholding : load_withholdings(context.db, environment, application)) {
      if (!withholding.audience.members.empty()) {
        changes.push_back(std::move(withholding));
        continue;
      }
      // Instances get a change as a whole, so a publish of one config ends the withholding of all.
      for (const Edit& edit : withholding.edits) {
        std::string address = edit.address.to_string();
        if (context.apply_state.addresses_with_overlay.contains(address)) remaining.try_emplace(std::move(address));
      }
    }
    for (const std::vector<const Change*>& group : group_overlapping(changes)) {
      std::set<std::string> addresses;
      for (const Change* const change : group) {
        for (const Edit& edit : change->edits)
          addresses.insert(edit.address.to_string());
      }
      if (std::ranges::none_of(addresses, [&](const std::string& address) { return remaining.contains(address); }))
        continue;
      const LayerOrder order = order_by_precedence(group);
      for (const std::string& address : addresses) {
        const auto touched = remaining.extract(address);
        update(address, touched ? touched.mapped() : 0, order);
      }
    }
  }
  for (const auto& [address, published_id] : remaining)
    update(address, published_id, LayerOrder());
}

}  // namespace

std::shared_ptr<Release> make_absent_release(const std::string& address) {
  auto release = std::make_shared<Release>();
  release->address = ConfigAddress::from_parts(split_config_address(address));
  release->address_text = address;
  release->deleted = true;
  release->etag = "\"0\"";
  return release;
}

void load_overlay(Database& db, Release& published) {
  std::optional<OverlayHistory> history = find_overlay_history(db, published.address_text);
  if (!history) return;
  std::vector<ReleasePtr> contents;
  for (const OverlayHistory::Layer& layer : history->latest().layers) {
    const ReleasePtr& candidate =
        contents.emplace_back(layer.content_id == 0 ? nullptr
                              : layer.change == 0   ? load_withheld_content(db, published)
                                                    : load_candidate(db, layer.change, published));
    if (!candidate || candidate->deleted || layer.change == 0) continue;
    if (published.deleted && candidate->is_secret) published.is_secret = true;
    // A wrong checksum may be a fault of this node alone, so it must not change the outcome of a command.
    if (sha256_hex(candidate->content.unchecked_bytes()) != candidate->sha256)
      mark_unloadable(published, fmt::format("its content in change {} does not match its checksum", layer.change));
  }
  if (!published.load_error)
    published.overlay = std::make_shared<const Overlay>(*std::move(history), std::move(contents));
}

std::shared_ptr<Release> read_latest_release(Database& db, const std::string& address) {
  RowCursor rows =
      select_releases<", c.created, c.flags FROM config c JOIN release ON release.id = c.release WHERE c.key = ?">(
          db, address);
  if (!rows.next()) return make_absent_release(address);
  auto release = read_release_or_mark(db, rows, address);
  release->create_revision = rows.get_uint(kReleaseColumnCount);
  release->consul_flags = rows.get_uint(kReleaseColumnCount + 1);
  return release;
}

void load_overlay_or_mark(Database& db, Release& published) {
  try {
    load_overlay(db, published);
  } catch (const std::exception& exception) {
    if (is_local_failure(exception)) throw;
    mark_unloadable(published, exception.what());
  }
}

Revision find_published_content_id(Database& db, const std::string& address, Revision release_revision) {
  const std::optional<OverlayHistory> history = find_overlay_history(db, address);
  return history ? history->latest().published_content_id : release_revision;
}

std::vector<std::vector<const Change*>> group_overlapping(std::span<const Change> changes) {
  std::vector<std::size_t> parents(changes.size());
  std::iota(parents.begin(), parents.end(), 0);
  const auto find_root = [&](std::size_t index) {
    while (parents[index] != index)
      index = parents[index];
    return index;
  };
  std::map<ConfigAddress, std::size_t> first_editor;
  for (std::size_t i = 0; i < changes.size(); ++i) {
    for (const Edit& edit : changes[i].edits)
      parents[find_root(i)] = find_root(first_editor.try_emplace(edit.address, i).first->second);
  }
  std::vector<std::vector<const Change*>> groups(changes.size());
  for (std::size_t i = 0; i < changes.size(); ++i)
    groups[find_root(i)].push_back(&changes[i]);
  std::erase_if(groups, [](const auto& group) { return group.empty(); });
  return groups;
}

void update_overlays(ApplyContext& context) {
  if (context.touched_configs.empty()) return;
  for_each_affected_config(context, [&](const std::string& address, Revision published_id, const LayerOrder& order) {
    update_overlay(context, address, published_id, order);
  });
}

void restart_overlays(ApplyContext& context) {
  for (const std::string& address : context.apply_state.addresses_with_overlay)
    context.touched_configs.try_emplace(address);
  for (const Change& change : load_active_changes(context.db)) {
    if (!is_in_progress(change.state)) continue;
    for (const Edit& edit : change.edits)
      context.touched_configs.try_emplace(edit.address.to_string());
  }
  for_each_affected_config(context, [&](const std::string& address, Revision published_id, const LayerOrder& order) {
    try {
      update_overlay(context, address, published_id, order);
      if (std::optional<OverlayHistory> history = find_overlay_history(context.db, address)) {
        history->restart(context.get_or_assign_revision());
        write_overlay_history(context, address, *history);
      }
    } catch (const InvariantViolation&) {  // NOLINT(bugprone-empty-catch): a node names the config when it loads it
    }
    context.apply_state.pending_changes.events.clear();  // There are no views yet.
  });
}

}  // namespace cc::state
