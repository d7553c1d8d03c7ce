// Runs a fuzz target without libFuzzer: replay <directory of seeds> [<mutations> [<random seed>]].
//
// Runs each file of the directory, then mutations of them, which are the same for the same random seed. An input that
// crashes the target, or hangs it for 60 s, is written beside the program as <program>.failed. replay also accepts a
// single file.
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <random>
#include <string>
#include <string_view>
#include <vector>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);
// Defined by the sanitizers; null without them.
extern "C" void __sanitizer_set_death_callback(void (*callback)()) __attribute__((weak));

namespace {

constexpr unsigned kTimeoutSeconds = 60;  // seconds
constexpr std::size_t kMaxInputBytes = 16 * 1024;

constexpr std::array<std::string_view, 32> kDictionary{"\n",
                                                       "\r\n",
                                                       " ",
                                                       "\t",
                                                       "\\",
                                                       "\"",
                                                       "'",
                                                       "{",
                                                       "}",
                                                       "[",
                                                       "]",
                                                       ":",
                                                       ",",
                                                       "=",
                                                       "#",
                                                       "-",
                                                       "&",
                                                       "*",
                                                       "<",
                                                       ">",
                                                       "/",
                                                       "../",
                                                       "---\n",
                                                       "...\n",
                                                       "<!--",
                                                       "\\u00",
                                                       "\xEF\xBB\xBF",
                                                       "中",
                                                       "\xFF",
                                                       "%00",
                                                       "0",
                                                       "9999999999999999999"};

const std::string* current_input = nullptr;
std::string failed_input_path;  // path of the failed input
std::string notice;

// Uses only functions that are allowed in a signal handler.
void save_input() {
  if (current_input == nullptr) return;
  const int file = ::open(failed_input_path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  if (file < 0) return;
  if (::write(file, current_input->data(), current_input->size()) >= 0) {
    static_cast<void>(!::write(STDERR_FILENO, notice.data(), notice.size()));
  }
  ::close(file);
}

void save_input_and_die(int signal) {
  save_input();
  ::signal(signal, SIG_DFL);
  ::raise(signal);
}

void install_crash_handlers() {
  failed_input_path = std::filesystem::read_symlink("/proc/self/exe").string() + ".failed";
  notice = "the input is in " + failed_input_path + "\n";
  std::filesystem::remove(failed_input_path);
  // After a stack overflow, the handler needs its own stack.
  static std::array<char, 64 * 1024> stack;
  const stack_t other{.ss_sp = stack.data(), .ss_flags = 0, .ss_size = stack.size()};
  ::sigaltstack(&other, nullptr);
  struct sigaction action{};
  action.sa_handler = save_input_and_die;
  action.sa_flags = SA_ONSTACK;
  std::vector<int> signals{SIGABRT, SIGALRM};
  if (__sanitizer_set_death_callback != nullptr) {
    __sanitizer_set_death_callback(save_input);  // they handle the other signals themselves
  } else {
    signals.insert(signals.end(), {SIGSEGV, SIGBUS, SIGILL, SIGFPE});
  }
  for (const int signal : signals)
    ::sigaction(signal, &action, nullptr);
}

void run(const std::string& input) {
  current_input = &input;
  ::alarm(kTimeoutSeconds);
  LLVMFuzzerTestOneInput(reinterpret_cast<const std::uint8_t*>(input.data()), input.size());
  ::alarm(0);
  current_input = nullptr;
}

class Mutator {
 public:
  Mutator(std::vector<std::string> seeds, std::uint64_t random_seed) : seeds_(std::move(seeds)), random_(random_seed) {}

  std::string next() {
    std::string input = pick(seeds_);
    for (std::size_t changes = 1 + random_below(4); changes > 0; --changes)
      mutate(input);
    if (input.size() > kMaxInputBytes) input.resize(kMaxInputBytes);
    return input;
  }

 private:
  std::size_t random_below(std::size_t bound) { return static_cast<std::size_t>(random_() % bound); }
  template <class List>
  const typename List::value_type& pick(const List& list) {
    return list[random_below(list.size())];
  }

  void mutate(std::string& input) {
    const std::size_t offset = random_below(input.size() + 1);
    const std::size_t length = std::min(input.size() - offset, 1 + random_below(16));
    switch (random_below(6)) {
      case 0:
        input.insert(offset, pick(kDictionary));
        break;
      case 1:
        input.erase(offset, length);
        break;
      case 2:
        input.insert(offset, input.substr(offset, length));
        break;
      case 3:
        if (offset < input.size()) input[offset] = static_cast<char>(random_below(256));
        break;
      case 4: {  // the end of another seed
        const std::string& other = pick(seeds_);
        input.replace(offset, std::string::npos, other, random_below(other.size() + 1));
        break;
      }
      default: {  // nests the input more deeply
        const std::string_view token = pick(kDictionary);
        std::string repeated;
        for (std::size_t times = 1 + random_below(200); times > 0; --times)
          repeated += token;
        input.insert(offset, repeated);
      }
    }
  }

  std::vector<std::string> seeds_;
  std::mt19937_64 random_;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2) {
    std::fprintf(stderr, "usage: %s <folder of seeds, or a file> [<mutations> [<random seed>]]\n", argv[0]);
    return 2;
  }
  std::vector<std::filesystem::path> paths;
  if (std::filesystem::is_directory(argv[1])) {
    for (const auto& entry : std::filesystem::directory_iterator(argv[1]))
      paths.push_back(entry.path());
    std::ranges::sort(paths);
  } else if (std::filesystem::exists(argv[1])) {
    paths.emplace_back(argv[1]);
  }
  if (paths.empty()) {
    std::fprintf(stderr, "%s holds no seeds\n", argv[1]);
    return 1;
  }
  const unsigned long mutations = argc > 2 ? std::strtoul(argv[2], nullptr, 10) : 10000;
  const unsigned long long random_seed = argc > 3 ? std::strtoull(argv[3], nullptr, 10) : 20240601;
  std::printf("%zu seeds, %lu mutations, random seed %llu\n", paths.size(), mutations, random_seed);
  std::fflush(stdout);

  install_crash_handlers();
  std::vector<std::string> seeds;
  for (const std::filesystem::path& path : paths) {
    std::ifstream file(path, std::ios::binary);
    seeds.emplace_back(std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>());
    run(seeds.back());
  }
  run("");
  Mutator mutator(std::move(seeds), random_seed);
  for (unsigned long i = 0; i < mutations; ++i)
    run(mutator.next());
  return 0;
}
