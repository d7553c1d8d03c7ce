#include "model/release_provenance.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(ReleaseSource, HasNoCredentialsAndOnlySchemesOfTheWeb) {
  for (const auto& [remote, expected] :
       {std::pair("https://li:pa/ss@word@git.example/a/b.git", "https://git.example/a/b"),
        std::pair("https://git.example/a/b?token=secret", "https://git.example/a/b"),
        std::pair("https://git.example/a?user=li@secret", ""), std::pair("git@git.example:a/b.git", "git.example:a/b"),
        std::pair("ssh://li:secret@git.example/a/b", "git.example/a/b")})
    EXPECT_EQ(sanitize_provenance({.repository = remote}).repository, expected);
}

TEST(ReleaseSource, CannotBeStatedAsVerified) {
  const CiPipelineRun run = parse_ci_pipeline_header("commit=4ed1a48&verified=true&user=li&run=%zz&force");
  EXPECT_EQ(run.provenance, ReleaseProvenance{.commit = "4ed1a48"});
  EXPECT_FALSE(run.force);
}

}  // namespace
}  // namespace cc
