// The speed of the state alone: `state_bench [configs] [commands in a transaction]`, on the disk of $TMPDIR. Prints one
// result per line, in CPU time.
#include <cstdlib>
#include <ctime>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/system/file.h"
#include "store/proto/command.pb.h"
#include "store/state/queries/queries.h"
#include "store/state/state.h"

namespace {

using namespace cc;

// CPU time of this process: one thread works, and other programs may share the machine.
double measure_cpu_seconds(const auto& work) {
  const std::clock_t start = std::clock();
  work();
  return static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
}

template <class T>
T value_or_exit(Result<T> result) {
  if (result) {
    if constexpr (std::is_void_v<T>) {
      return;
    } else {
      return *std::move(result);
    }
  }
  fmt::print(stderr, "{}\n", result.error().message);
  std::exit(1);
}

log::Command make_publish_command(std::size_t number, std::size_t configs) {
  log::Command command;
  command.set_request_id(random_id());
  command.set_time_ms(1'767'225'600'000 + static_cast<std::int64_t>(number));
  command.set_actor("bench");
  command.set_client_ip("127.0.0.1");
  auto& config = *command.mutable_publish_configs()->add_configs();
  config.mutable_address()->set_environment("prod");
  config.mutable_address()->set_application(fmt::format("app-{}", number % configs % 100));
  config.mutable_address()->set_cluster("default");
  config.mutable_address()->set_name(fmt::format("config-{}.yaml", number * 7919 % configs));
  config.set_format("yaml");
  std::string content = fmt::format("number: {}\n", number);
  content.resize(256, '#');
  config.set_md5(md5_hex(content));
  config.set_sha256(sha256_hex(content));
  config.set_content(std::move(content));
  return command;
}

}  // namespace

int main(int count, char** arguments) {
  const std::size_t configs = count > 1 ? std::strtoull(arguments[1], nullptr, 10) : 100'000;
  const std::size_t batch = count > 2 ? std::strtoull(arguments[2], nullptr, 10) : 1000;
  const TempDirectory directory;
  const Path file = directory.path() / "state.db";
  auto state = value_or_exit(state::State::open(file));

  state::LogIndex index = 0;
  log::Command first;
  first.set_time_ms(1);
  first.mutable_initialize_cluster()->set_cluster_id("bench");
  first.mutable_initialize_cluster()->add_environments("prod");
  first.mutable_initialize_cluster()->set_admin_name("admin");
  value_or_exit(state->apply(++index, first.SerializeAsString()));
  value_or_exit(state->commit());

  const auto apply_all = [&](std::size_t from, std::size_t to) {
    std::vector<std::string> log;
    for (std::size_t number = from; number < to; ++number)
      log.push_back(make_publish_command(number, configs).SerializeAsString());
    const double elapsed = measure_cpu_seconds([&] {
      for (std::size_t i = 0; i < log.size(); ++i) {
        value_or_exit(state->apply(++index, log[i]));
        state->take_changes();
        if ((i + 1) % batch == 0) value_or_exit(state->commit());
      }
      value_or_exit(state->commit());
    });
    return static_cast<double>(log.size()) / elapsed;
  };
  fmt::print("first publishes of {} configs, 256 bytes, {} in a transaction: {:.0f}/s\n", configs, batch,
             apply_all(0, configs));
  fmt::print("second publishes of the same: {:.0f}/s\n", apply_all(configs, 2 * configs));

  std::size_t loaded = 0;
  fmt::print("load {} releases: {:.3f} s\n", configs, measure_cpu_seconds([&] {
               value_or_exit(state->open_release_reader().value()->read_all([&](const Release&, std::string_view) {
                 ++loaded;
                 return Result<>();
               }));
             }));
  state.reset();
  fmt::print("open: {:.3f} s ({} MB)\n", measure_cpu_seconds([&] { state = value_or_exit(state::State::open(file)); }),
             directory_size_bytes(directory.path()) >> 20);

  std::unique_ptr<state::State::Snapshot> snapshot;
  const Path image = directory.path() / "snapshot";
  fmt::print("begin a snapshot: {:.4f} s\n",
             measure_cpu_seconds([&] { snapshot = value_or_exit(state->begin_snapshot()); }));
  fmt::print("write it: {:.3f} s\n", measure_cpu_seconds([&] { value_or_exit(snapshot->write_to(image)); }));
  fmt::print("restore it: {:.3f} s\n", measure_cpu_seconds([&] { value_or_exit(state->restore(image)); }));
  fmt::print("checksum: {:.3f} s\n", measure_cpu_seconds([&] { value_or_exit(state->compute_checksum()); }));

  const state::Queries queries(file);
  const auto query = [&](std::string_view label, const auto& run_query) {
    value_or_exit(run_query());
    fmt::print("{}: {:.2f} ms\n", label, 1000 * measure_cpu_seconds([&] { value_or_exit(run_query()); }));
  };
  query("list 100 of an application of one environment",
        [&] { return queries.list_configs({.environment = "prod", .application = "app-7"}, {}, {}); });
  query("list 100 of an application of any environment",
        [&] { return queries.list_configs({.application = "app-7"}, {}, {}); });
  query("search content, no hit", [&] {
    return queries.list_configs({.search_text = "nowhere", .search_target = state::ConfigFilter::SearchTarget::content},
                                {}, {});
  });
  query("history", [&] { return queries.list_releases({"prod", "app-0", "default", "config-0.yaml"}, {}); });
  query("audit, no hit", [&] { return queries.list_audit_records({.actor = "nobody"}, {}); });
  query("counts", [&] { return queries.count_rows(); });
  return 0;
}
