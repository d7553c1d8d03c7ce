// The files of an import, and their errors.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include <boost/json/array.hpp>

#include "base/result.h"
#include "model/types.h"
#include "server/service/checks/content_check.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// One file of an import.
struct ImportFile {
  ConfigAddress address;
  std::string name;  // in the zip
  std::string content{};
  std::optional<std::string> original_content{};  // set if values in `content` were encrypted since
  ConfigFormat format = ConfigFormat::text;
  bool secret = false;     // as marked in the manifest; see is_secret()
  ReleasePtr published{};  // the published release or tombstone; null: the config has never existed
  // 0 if the config did not exist at the time of the export. Unset if unknown or exported from another scope. In a
  // migration, the revision that was compared.
  std::optional<Revision> exported_revision{};
  ContentPolicy policy{};
  ContentCheckResult check_result{};
  bool removed = false;                               // not in the zip: the config will be deleted
  std::string declared_type{}, encrypted_data_key{};  // from the manifest
  log::PublishConfigs::Item history{};                // only `origin`, `history` and `force_release`

  bool exists() const { return published && !published->deleted; }
  bool is_secret() const { return secret || (published && published->is_secret); }
  Revision revision() const { return exists() ? published->revision : 0; }
  Permission permission() const { return removed ? Permission::remove : Permission::publish; }
  // requires: exists()
  bool has_same_declarations() const {
    const std::string_view type = published->declared_type;
    return (declared_type.empty() || declared_type == (type.empty() ? to_string(format) : type)) &&
           (encrypted_data_key.empty() || encrypted_data_key == published->encrypted_data_key);
  }
  bool is_unchanged() const {
    if (removed) return !exists();
    return exists() && !history.force_release() && published->format == format &&
           published->sha256 == check_result.sha256 && (published->is_secret || !secret) && has_same_declarations();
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
