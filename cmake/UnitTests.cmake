# cc_unit_tests(<target> <name> TIMEOUT <seconds> FILES <test sources>...)
#
# Registers the GoogleTest program <target> as the tests unit/<name>/1, unit/<name>/2 …: GoogleTest distributes its
# tests among these processes. With a sanitizer a process takes 0.25 s to start, which is longer than most tests run.
#
# One test by its name: build/release/src/documents/documents_test --gtest_filter='Format*'
set(CC_TESTS_OF_A_PROCESS 30)

function(cc_unit_tests target name)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "TIMEOUT" "FILES")
  set(count 0)
  foreach(file IN LISTS arg_FILES)
    file(STRINGS ${file} tests REGEX "^TEST")
    list(LENGTH tests found)
    math(EXPR count "${count} + ${found}")
  endforeach()
  math(EXPR processes "1 + ${count} / ${CC_TESTS_OF_A_PROCESS}")
  foreach(number RANGE 1 ${processes})
    math(EXPR index "${number} - 1")
    add_test(NAME unit/${name}/${number} COMMAND ${target} --gtest_brief=1)
    set_tests_properties(unit/${name}/${number} PROPERTIES LABELS unit TIMEOUT ${arg_TIMEOUT}
      ENVIRONMENT "GTEST_TOTAL_SHARDS=${processes};GTEST_SHARD_INDEX=${index}")
  endforeach()
endfunction()
