# cc_test(<name> <area> <tier> <arguments of add_test>...)
#
# Registers a test with the labels that script/test selects by: tests/harness/areas.py. A case that GoogleTest or
# Node.js skips fails the test. The timeout only ends a hang.
function(cc_test name area tier)
  add_test(NAME ${name} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS "${area};${tier}" TIMEOUT 2400
    FAIL_REGULAR_EXPRESSION "  SKIPPED . [0-9];(#|ℹ) (skipped|todo) [1-9]")
endfunction()

# cc_unit_tests(<target> <name> <tier> <test sources>...)
#
# Registers the GoogleTest program <target> as the tests unit/<name>/1, unit/<name>/2 …: GoogleTest distributes its
# tests among these processes. With a sanitizer a process takes 0.25 s to start, which is longer than most tests run.
# Suites named Privileged… need root, so they become unit/<name>/privileged, in the CI tier.
#
# One test by its name: build/release/src/documents/documents_test --gtest_filter='Format*'
set(CC_TESTS_PER_SHARD 30)

function(cc_unit_tests target name tier)
  set(tests "")
  foreach(file IN LISTS ARGN)
    file(STRINGS ${file} found REGEX "^TEST")
    list(APPEND tests ${found})
  endforeach()
  list(LENGTH tests count)
  math(EXPR processes "1 + ${count} / ${CC_TESTS_PER_SHARD}")
  foreach(number RANGE 1 ${processes})
    math(EXPR index "${number} - 1")
    cc_test(unit/${name}/${number} unit ${tier} COMMAND ${target} --gtest_brief=1 --gtest_filter=-Privileged*)
    # Test machines are on UTC, where code that mistakes local time for UTC would pass.
    set_tests_properties(unit/${name}/${number} PROPERTIES
      ENVIRONMENT "TZ=Asia/Kolkata;GTEST_TOTAL_SHARDS=${processes};GTEST_SHARD_INDEX=${index}")
  endforeach()
  if(tests MATCHES "\\(Privileged")
    cc_test(unit/${name}/privileged unit ci COMMAND ${target} --gtest_brief=1 --gtest_filter=Privileged*)
  endif()
endfunction()
