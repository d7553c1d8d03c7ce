# The simulation of clusters. See README.md.
set(files cluster.cc disk.cc partial_failures.cc history.cc node.cc simulation.cc)
list(TRANSFORM files PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
cc_unity_sources(files simulation)
add_library(cc_simulation STATIC ${files})
target_link_libraries(cc_simulation PUBLIC cc_consensus PRIVATE cc_warnings)
target_compile_options(cc_simulation PRIVATE ${CC_LESS_INLINING})
target_precompile_headers(cc_simulation REUSE_FROM cc_base)

cc_test_program(simulation_test consensus OPTIMIZED FILES ${CMAKE_CURRENT_SOURCE_DIR}/simulation_test.cc EXTERNAL cc_simulation)
# Under a sanitizer fewer clusters are simulated.
target_compile_definitions(simulation_test PRIVATE CC_CLUSTERS=$<IF:$<BOOL:${CC_SANITIZE}>,2,5>)
cc_unit_tests(simulation_test consensus/simulation ci simulation_test.cc)
set_tests_properties(unit/consensus/simulation/1 PROPERTIES COST 100000)  # it starts first

# The patches must still fit the code. script/soak --defects builds and runs them.
file(GLOB defects CONFIGURE_DEPENDS defects/*.patch)
cc_test(unit/consensus/simulation/defects_apply unit ci COMMAND git apply --check ${defects} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})

# On demand, by script/soak --rules: it needs a second build of the crate, which is linked before the usual one.
add_executable(broken_rules_test EXCLUDE_FROM_ALL broken_rules_test.cc ${CC_SANITIZER_OBJECT})
target_link_libraries(broken_rules_test PRIVATE cc_raft_breakable cc_simulation cc_warnings GTest::gmock GTest::gtest_main)
target_precompile_headers(broken_rules_test REUSE_FROM cc_test_headers)
