#include "base/zip.h"

#include <cstdint>
#include <memory>
#include <utility>

#include <archive.h>
#include <archive_entry.h>
#include <locale.h>

#include "base/system/errors.h"
#include "base/system/portable.h"
#include "base/text/text.h"

namespace cc {
namespace {

using ArchiveReaderPtr = std::unique_ptr<archive, decltype(&archive_read_free)>;
using ArchiveEntryPtr = std::unique_ptr<archive_entry, decltype(&archive_entry_free)>;

// libarchive converts names by the locale of the thread, which is "C" in a server.
class ScopedUtf8Locale {
 public:
  ScopedUtf8Locale() : previous_(::uselocale(utf8_locale())) {}
  ~ScopedUtf8Locale() { ::uselocale(previous_); }
  ScopedUtf8Locale(const ScopedUtf8Locale&) = delete;
  ScopedUtf8Locale& operator=(const ScopedUtf8Locale&) = delete;

 private:
  locale_t previous_;
};

std::unexpected<Error> invalid_zip_error(const MessageArg& reason) {
  return fail(errors::ZipUnreadable{.cause = reason});
}

std::string archive_error_message(archive* a) {
  const char* text = archive_error_string(a);
  return text != nullptr ? text : "unknown reason";
}

bool is_safe_entry_name(std::string_view name) {
  if (name.empty() || name.front() == '/') return false;
  std::size_t from = 0;
  while (from <= name.size()) {
    const std::size_t to = std::min(name.find('/', from), name.size());
    const std::string_view segment = name.substr(from, to - from);
    if (segment.empty() || segment == "." || segment == "..") return false;
    from = to + 1;
  }
  return true;
}

// libarchive writes its output through this callback.
la_ssize_t append_output(archive*, void* out, const void* bytes, std::size_t size) {
  static_cast<std::string*>(out)->append(static_cast<const char*>(bytes), size);
  return static_cast<la_ssize_t>(size);
}

// The end record of an empty zip: "PK\5\6" and zeros.
constexpr std::string_view kEndRecord("PK\5\6\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 22);

}  // namespace

struct ZipWriter::Impl {
  Result<> open();
  std::unexpected<Error> write_error(const std::string& operation) const {
    return fail(Code::internal, operation + ": " + archive_error_message(zip.get()));
  }

  std::string out;  // declared before the archive that writes to it
  std::unique_ptr<archive, decltype(&archive_write_free)> zip{archive_write_new(), &archive_write_free};
  bool is_open = false;
};

Result<> ZipWriter::Impl::open() {
  if (std::exchange(is_open, true)) return {};
  archive_write_set_format_zip(zip.get());
  archive_write_set_bytes_in_last_block(zip.get(), 1);
  if (archive_write_set_options(zip.get(), "zip:hdrcharset=UTF-8") < ARCHIVE_WARN ||
      archive_write_open(zip.get(), &out, nullptr, append_output, nullptr) != ARCHIVE_OK) {
    return write_error("write zip");
  }
  return {};
}

ZipWriter::ZipWriter() : impl_(std::make_unique<Impl>()) {}
ZipWriter::~ZipWriter() = default;

Result<> ZipWriter::add(const std::string& name, std::string_view content) {
  if (name.contains('\\') && !name.contains('/')) {
    return fail(errors::ZipNameHasBackslash{.name = escape_unprintable(name, 80)});
  }
  const ScopedUtf8Locale locale;
  TRYV(impl_->open());
  const ArchiveEntryPtr entry(archive_entry_new(), &archive_entry_free);
  archive_entry_set_pathname_utf8(entry.get(), name.c_str());
  archive_entry_set_size(entry.get(), static_cast<la_int64_t>(content.size()));
  archive_entry_set_filetype(entry.get(), AE_IFREG);
  archive_entry_set_perm(entry.get(), 0644);
  if (archive_write_header(impl_->zip.get(), entry.get()) < ARCHIVE_WARN ||
      archive_write_data(impl_->zip.get(), content.data(), content.size()) < 0) {
    return impl_->write_error("write zip entry " + name);
  }
  return {};
}

std::string ZipWriter::take_output() {
  return std::exchange(impl_->out, {});
}

Result<std::string> ZipWriter::finish() {
  const ScopedUtf8Locale locale;
  TRYV(impl_->open());
  if (archive_write_close(impl_->zip.get()) < ARCHIVE_WARN) return impl_->write_error("write zip");
  return std::move(impl_->out);
}

Result<std::string> write_zip(const std::vector<ZipEntry>& entries) {
  ZipWriter zip;
  for (const ZipEntry& file : entries)
    TRYV(zip.add(file.name, file.content));
  return zip.finish();
}

Result<std::vector<ZipEntry>> read_zip(std::string_view bytes, std::uint64_t max_uncompressed_bytes) {
  // libarchive does not accept an empty archive.
  if (bytes == kEndRecord) return std::vector<ZipEntry>{};
  const ScopedUtf8Locale locale;
  const ArchiveReaderPtr zip(archive_read_new(), &archive_read_free);
  // Use the central directory at the end instead of the local headers, so that a truncated archive is rejected rather
  // than partially read.
  archive_read_support_format_zip_seekable(zip.get());
  if (archive_read_set_options(zip.get(), "zip:hdrcharset=UTF-8") < ARCHIVE_WARN ||
      archive_read_open_memory(zip.get(), bytes.data(), bytes.size()) != ARCHIVE_OK) {
    return invalid_zip_error(archive_error_message(zip.get()));
  }
  std::vector<ZipEntry> entries;
  std::vector<char> chunk(64 * 1024);
  std::uint64_t total = 0;
  for (;;) {
    archive_entry* entry = nullptr;
    const int status = archive_read_next_header(zip.get(), &entry);
    if (status == ARCHIVE_EOF) return entries;
    if (status < ARCHIVE_WARN) return invalid_zip_error(archive_error_message(zip.get()));
    if (archive_entry_filetype(entry) == AE_IFDIR) continue;
    const char* utf8 = archive_entry_pathname_utf8(entry);
    const char* name = utf8 != nullptr ? utf8 : archive_entry_pathname(entry);
    if (name == nullptr) return invalid_zip_error(errors::ZipEntryNameNotUtf8{});
    ZipEntry file{.name = name, .content = {}};
    if (archive_entry_filetype(entry) != AE_IFREG || !is_safe_entry_name(file.name)) {
      return invalid_zip_error(errors::ZipEntryNameNotRelative{.name = file.name});
    }
    for (;;) {
      const la_ssize_t bytes_read = archive_read_data(zip.get(), chunk.data(), chunk.size());
      if (bytes_read < 0)
        return invalid_zip_error(
            errors::ZipEntryUnreadable{.name = file.name, .cause = archive_error_message(zip.get())});
      if (bytes_read == 0) break;
      total += static_cast<std::uint64_t>(bytes_read);
      if (total > max_uncompressed_bytes) {
        return fail(errors::ZipUnpacksTooLarge{.limit = max_uncompressed_bytes});
      }
      file.content.append(chunk.data(), static_cast<std::size_t>(bytes_read));
    }
    entries.push_back(std::move(file));
  }
}

}  // namespace cc
