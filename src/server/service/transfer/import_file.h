// The files of an import, and their errors.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include <boost/json/array.hpp>

#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"
#include "server/service/writes/prepared_edit.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// One file of an import, or a config that the import deletes.
struct ImportFile {
  std::string name;        // in the zip
  ProposedEdit edit;       // A NewContent, which gets its format when the import is planned, or a Removal.
  ReleasePtr published{};  // the published release or tombstone; null: the config has never existed
  // 0 if the config did not exist at the time of the export. Unset if unknown, exported from another scope, or forced.
  // In a migration, the revision that was compared.
  std::optional<Revision> exported_revision{};
  PreparedEdit prepared{};              // Empty if the edit cannot be merged. It points to `edit`.
  log::PublishConfigs::Item history{};  // only `origin`, `history` and `force_release`

  bool is_removal() const { return edit.is<Removal>(); }
  // These two require that it is no removal.
  const NewContent& content() const { return std::get<NewContent>(edit.source); }
  ConfigFormat format() const { return content().format.value_or(ConfigFormat::text); }

  bool exists() const { return published && !published->deleted; }
  bool is_secret() const { return edit.secret || (published && published->is_secret); }
  Revision revision() const { return exists() ? published->revision : 0; }
  bool is_outdated() const { return exported_revision && *exported_revision != revision(); }
  Permission permission() const { return is_removal() ? Permission::remove : Permission::publish; }
  // requires: exists()
  bool has_same_declarations() const {
    const std::string_view type = published->declared_type;
    return (edit.declared_type.empty() || edit.declared_type == (type.empty() ? to_string(format()) : type)) &&
           (edit.encrypted_data_key.empty() || edit.encrypted_data_key == published->encrypted_data_key);
  }
  bool is_unchanged() const {
    if (is_removal()) return !exists();
    return exists() && !history.force_release() && published->format == format() &&
           published->sha256 == prepared.check_result.sha256 && (published->is_secret || !edit.secret) &&
           has_same_declarations();
  }
};

// Collects the errors of an import, file by file. File names are untrusted.
class ImportErrors {
 public:
  void add(std::string_view file, const Error& error);
  std::string to_details() const;

  // Fails with this reason when there are errors.
  template <class Reason>
  Result<> to_result(std::size_t files) const {
    if (errors_.empty()) return {};
    return fail(Reason{.count = count_, .total = files, .first = first_}, to_details());
  }

 private:
  std::size_t count_ = 0;
  boost::json::array errors_;  // the first errors
  Error first_;
};

// Describes the latest change of a config since the export: "alice published version 3 at 2026-12-21T08:00:00.000Z
// (hotfix)".
Error newer_change_error(const ImportFile& file);

// Whether the config is or becomes secret, and the caller may not see it.
bool is_hidden_from(const identity::Caller& caller, const ImportFile& file);

// Whether the config already is as in the import. Always false for hidden content, because the caller could verify a
// guess of the secret.
bool leaves_unchanged(const identity::Caller& caller, const ImportFile& file);

}  // namespace cc::service
