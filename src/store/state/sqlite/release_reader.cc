#include "store/state/sqlite/release_reader.h"

#include <utility>

#include "store/state/apply/release_rows.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/sqlite/reader_pool.h"

namespace cc::state {
namespace {

Result<> read_part(Database& database, const std::string& first_key, const ReleaseReader::EachRelease& each) {
  const bool any_gray = database.query("SELECT 1 FROM gray_history LIMIT 1").next();
  Release release;
  CompressedContents contents(database);
  Rows rows = select_releases<
      ", c.key, c.created, c.flags FROM config c JOIN release ON release.id = c.release WHERE c.key >= ? ORDER BY "
      "c.key LIMIT ?">(database, first_key, ReleaseReader::kConfigsOfPart);
  while (rows.next()) {
    read_release(contents, rows, rows.view(kReleaseColumns), release);
    release.created = rows.number(kReleaseColumns + 1);
    release.flags = rows.number(kReleaseColumns + 2);
    release.gray = any_gray ? load_gray_releases(database, release) : nullptr;
    TRYV(each(release, contents.frame_of(rows.number(kReleaseIdColumn))));
  }
  return {};
}

}  // namespace

ReleaseReader::ReleaseReader(Path file) : file_(std::move(file)) {}
ReleaseReader::~ReleaseReader() = default;

Result<std::unique_ptr<ReleaseReader>> ReleaseReader::open(const Path& file, std::size_t connections) {
  return guarded(file, [&]() -> Result<std::unique_ptr<ReleaseReader>> {
    std::unique_ptr<ReleaseReader> reader(new ReleaseReader(file));
    do {
      Database& database = *reader->idle_.emplace_back(open_reader(file));
      database.execute("BEGIN");
      static_cast<void>(database.number("SELECT revision FROM position"));  // the first read chooses the state
    } while (reader->idle_.size() < connections);
    Database& database = *reader->idle_.front();
    reader->configs_ = database.number("SELECT count(*) FROM config WHERE deleted = 0");
    for (;;) {
      const std::string from = reader->first_keys_.back();
      Rows rows =
          database.query("SELECT key FROM config WHERE key >= ? ORDER BY key LIMIT 1 OFFSET ?", from, kConfigsOfPart);
      if (!rows.next()) return reader;
      reader->first_keys_.push_back(rows.text(0));
    }
  });
}

Result<> ReleaseReader::read(std::size_t part, const EachRelease& each) {
  std::unique_lock lock(mutex_);
  given_back_.wait(lock, [this] { return !idle_.empty(); });
  const auto give_back = [this](Database* database) {
    const std::lock_guard again(mutex_);
    idle_.emplace_back(database);
    given_back_.notify_one();
  };
  const std::unique_ptr<Database, decltype(give_back)> database(idle_.back().release(), give_back);
  idle_.pop_back();
  lock.unlock();
  return guarded(file_, [&] { return read_part(*database, first_keys_.at(part), each); });
}

Result<> ReleaseReader::read_all(const EachRelease& each) {
  for (std::size_t part = 0; part < first_keys_.size(); ++part)
    TRYV(read(part, each));
  return {};
}

}  // namespace cc::state
