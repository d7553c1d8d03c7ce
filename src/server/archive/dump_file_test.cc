#include "server/archive/dump_file.h"

#include <filesystem>

#include <gtest/gtest.h>

namespace cc::archive {
namespace {

class DumpFile : public testing::Test {
 protected:
  void SetUp() override {
    DumpWriter writer = DumpWriter::create(file).value();
    ASSERT_TRUE(writer.write_line("table release"));
    ASSERT_TRUE(writer.write_line(row));
    ASSERT_TRUE(writer.finish());
  }
  Result<> read_all() const {
    TRY(DumpReader reader, DumpReader::open(file));
    TRYV(reader.read_tagged_line("table"));
    TRYV(reader.read_line());
    return reader.verify_end();
  }

  const TempDirectory directory;
  const Path file = directory.path() / "dump.gz";
  const std::string row = std::string(10'000, 'x');
};

TEST_F(DumpFile, ReturnsItsLines) {
  DumpReader reader = DumpReader::open(file).value();
  EXPECT_EQ(reader.read_tagged_line("table").value(), "release");
  EXPECT_EQ(reader.read_line().value(), row);
  EXPECT_TRUE(reader.verify_end());
}

TEST_F(DumpFile, IsCorruptIfAnyEndIsMissing) {
  ASSERT_TRUE(read_all());
  for (auto size = std::filesystem::file_size(file); size-- > 0;) {
    std::filesystem::resize_file(file, size);
    const Result<> read = read_all();
    ASSERT_FALSE(read) << size;
    EXPECT_EQ(read.error().code, Code::corruption) << size;
  }
}

TEST_F(DumpFile, IsCorruptWithAnUnexpectedLine) {
  DumpReader reader = DumpReader::open(file).value();
  EXPECT_FALSE(reader.read_tagged_line("schema"));
  EXPECT_FALSE(reader.verify_end());
}

TEST_F(DumpFile, DoesNotReplaceAFile) {
  EXPECT_FALSE(DumpWriter::create(file));
}

}  // namespace
}  // namespace cc::archive
