#include "cli/servers/deploy/rendered_files.h"

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/file.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/translated.h"
#include "operations/deploy/files/secrets.h"

namespace cc::cli {

Result<> write_rendered(Session& session, const std::string& folder, const std::string& topology, FilesOfHost files) {
  TRY(const deploy::Topology of, read_topology_file(topology));
  TRY(const deploy::Secrets secrets, keep_secrets_of(Path(topology).parent_path(), of));
  boost::json::array output;
  Table table(columns({"HOST", "FILE", "MODE", "OWNER"}));
  for (const deploy::Host& host : of.hosts) {
    for (const deploy::RenderedFile& file : files(of, secrets, host)) {
      const Path path = Path(folder) / host.name / file.path.substr(1);
      const std::string mode = fmt::format("{:04o}", file.mode);
      TRYV(make_directories(path.parent_path(), 0700));
      TRYV(write_file(path, file.content, file.mode & 0700));
      output.push_back({{"host", host.name}, {"file", file.path}, {"mode", mode}, {"owner", file.owner}});
      table.add({host.name, file.path, mode, file.owner});
    }
  }
  return session.print({{"folder", folder}, {"files", output}}, [&] {
    return table.to_text() + "\n" +
           translated_plural(output.size(), "wrote {} file under {}\n", "wrote {} files under {}\n", output.size(),
                             folder);
  });
}

}  // namespace cc::cli
