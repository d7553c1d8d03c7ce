# Fuzz targets: <name>.cc with LLVMFuzzerTestOneInput, and seeds under corpus/<name>/.
#
#   always               ctest fuzz/<name>: every seed, then ten thousand mutations of them, the same each time
#   the preset `fuzz`    build/fuzz/tests/fuzz/<name> searches by itself (libFuzzer), for example
#                        build/fuzz/tests/fuzz/fuzz_format -max_total_time=600 /tmp/found tests/fuzz/corpus/fuzz_format
option(CC_FUZZ "Build the fuzz targets with libFuzzer (use the preset `fuzz`, which instruments the libraries too)" OFF)

if(CC_FUZZ)
  add_custom_target(fuzz)
endif()

add_custom_target(fuzz_replays)
add_library(fuzz_replay_main OBJECT replay.cc)
target_link_libraries(fuzz_replay_main PRIVATE cc_warnings)

# cc_fuzz(<name> [MUTATIONS <number>] LINK <targets>...)
function(cc_fuzz name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "MUTATIONS" "LINK")
  if(CC_FUZZ)
    add_dependencies(fuzz ${name})
    add_executable(${name} ${name}.cc ${CC_SANITIZER_OBJECT})
    target_compile_options(${name} PRIVATE -fsanitize=fuzzer,address,undefined)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer,address,undefined)
    target_link_libraries(${name} PRIVATE ${arg_LINK} cc_warnings)
  endif()
  add_executable(${name}_replay ${name}.cc ${CC_SANITIZER_OBJECT})
  target_link_libraries(${name}_replay PRIVATE fuzz_replay_main ${arg_LINK} cc_warnings)
  target_compile_options(${name}_replay PRIVATE ${CC_UNOPTIMIZED})
  target_precompile_headers(${name}_replay REUSE_FROM cc_base)
  add_dependencies(fuzz_replays ${name}_replay)
  cc_test(fuzz/${name} fuzz ci COMMAND ${name}_replay ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name} ${arg_MUTATIONS})
endfunction()

cc_fuzz(fuzz_format LINK cc_lint)
cc_fuzz(fuzz_schema LINK cc_schema)
cc_fuzz(fuzz_key LINK cc_documents)
cc_fuzz(fuzz_http LINK cc_http OpenSSL::SSL)
cc_fuzz(fuzz_grpc LINK cc_grpc)
cc_fuzz(fuzz_settings LINK cc_node)
cc_fuzz(fuzz_ldap LINK cc_ldap)
cc_fuzz(fuzz_migration_plan LINK cc_importers)
cc_fuzz(fuzz_metrics_page LINK cc_agent)
cc_fuzz(fuzz_peer LINK cc_consensus)
cc_fuzz(fuzz_consul LINK cc_api)
cc_fuzz(fuzz_nacos LINK cc_api)

add_library(checked_node STATIC checked_node.cc)
target_link_libraries(checked_node PUBLIC cc_node PRIVATE cc_service_testing cc_warnings OpenSSL::SSL SQLiteCpp)
target_compile_options(checked_node PRIVATE ${CC_UNOPTIMIZED})
target_precompile_headers(checked_node REUSE_FROM cc_base)
cc_fuzz(fuzz_api MUTATIONS 2000 LINK checked_node)
cc_fuzz(fuzz_sequences MUTATIONS 12 LINK checked_node cc_base_testing yaml-cpp)

cc_test(fuzz/api_seeds fuzz ci COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/generate_api_seeds.py --check)

add_executable(dies_replay dies.cc ${CC_SANITIZER_OBJECT})  # for tests/integration/test_fuzz_replay.py
target_link_libraries(dies_replay PRIVATE fuzz_replay_main cc_warnings)
