// Line diffs, using Myers' algorithm ("An O(ND) Difference Algorithm and Its Variations", 1986). If a work limit is
// exceeded, the differing middle part is reported as a single replacement.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cc {

struct DiffLine {
  enum class Kind { same, removed, added } kind;
  std::string_view text;     // without its newline; a view into the given texts
  std::size_t old_line = 0;  // 1-based; 0 if the line does not exist on that side
  std::size_t new_line = 0;
};

// A comparison of two texts. The constructor computes it and stores two bits for each line. The texts must outlive
// it.
class Diff {
 public:
  Diff(std::string_view before, std::string_view after);

  // A position between two lines of a diff; starts at the beginning. The diff must outlive it.
  class Cursor {
   public:
    explicit Cursor(const Diff& diff) : diff_(&diff) {}
    std::optional<DiffLine> next();  // nullopt at the end; the text includes its newline
    std::size_t old_lines_consumed() const { return old_lines_consumed_; }  // number of lines before the position
    std::size_t new_lines_consumed() const { return new_lines_consumed_; }
    bool operator==(const Cursor&) const = default;

   private:
    const Diff* diff_;
    std::size_t old_offset_ = 0, new_offset_ = 0, old_lines_consumed_ = 0, new_lines_consumed_ = 0;
  };

 private:
  bool is_unchanged(const std::vector<bool>& unchanged_flags, std::size_t line) const;

  std::string_view before_, after_;
  std::size_t common_prefix_lines_ = 0;  // number of equal lines at the start
  // For the lines after them, up to the last difference: whether the line is unchanged.
  std::vector<bool> old_unchanged_, new_unchanged_;
};

// Calls `visit` for each line in order: a list of all lines would take many times the memory of the texts.
void for_each_diff_line(std::string_view before, std::string_view after,
                        const std::function<void(const DiffLine&)>& visit);

// Writes a diff in the format of `diff -u`, with "\ No newline at end of file", in chunks. The output is empty if the
// texts are equal. `diff` must outlive the writer.
class UnifiedDiffWriter {
 public:
  UnifiedDiffWriter(const Diff& diff, std::string_view before_name, std::string_view after_name,
                    std::size_t context_lines = 3);
  // Appends lines until `out` has at least `min_bytes` bytes; returns false at the end.
  bool append_next_chunk(std::string& out, std::size_t min_bytes);

 private:
  bool begin_hunk(std::string& out);

  std::string header_;  // the file header, until it was returned
  std::size_t context_lines_;
  Diff::Cursor cursor_, hunk_end_;  // begin and end of the current hunk
};

std::string format_unified_diff(std::string_view before, std::string_view after, std::string_view before_name,
                                std::string_view after_name, std::size_t context_lines = 3);

}  // namespace cc
