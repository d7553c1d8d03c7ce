# The tests that CTest runs, besides the unit tests next to their sources. pytest finds the Python tests itself.
cc_test(layers checks short COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/script/check_layers.py)
cc_test(docs checks short COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/script/check_docs.py)
if(CC_HARDENED)  # the libraries that parse what comes from the network
  cc_test(hardening checks short COMMAND ${PROJECT_SOURCE_DIR}/script/check_hardening.py $<TARGET_FILE:config-center>
    $<TARGET_FILE:cc_http> $<TARGET_FILE:cc_grpc> $<TARGET_FILE:cc_documents> $<TARGET_FILE:cc_consensus> $<TARGET_FILE:cc_api>)
endif()
cc_program(next_release ${CMAKE_CURRENT_BINARY_DIR}/next-release next_release/traits.cc)
add_subdirectory(bench)
add_subdirectory(fuzz)

# The web console, in a real browser against real nodes. Without CC_CONSOLE they fail, instead of going unnoticed.
file(GLOB files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/console/test/*.test.ts)
foreach(file IN LISTS files)
  get_filename_component(name ${file} NAME_WE)
  cc_test(console/${name} console ci COMMAND node --import tsx/esm --test --test-force-exit ${file}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/console)
  file(SIZE ${file} size)  # long files start first
  set_tests_properties(console/${name} PROPERTIES COST ${size} ENVIRONMENT "CONFIG_CENTER_BINARY=$<TARGET_FILE:config-center>")
endforeach()

foreach(preload cluster/shifted_clock linearizability/preload/disk_faults)
  get_filename_component(name ${preload} NAME)
  add_library(${name} MODULE ${preload}.cc)
  target_compile_options(${name} PRIVATE -fno-sanitize=all)  # it is loaded before a sanitizer
  target_link_options(${name} PRIVATE -fno-sanitize=all)
  set_target_properties(${name} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
endforeach()

# A short round of each kind; docs/developers/reliability.md. script/soak --linearizability runs many longer ones.
# Its files are on a disk, where the log uses O_DIRECT, and not in memory.
cc_test(linearizability linearizability ci COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/linearizability/run -rounds 2 -seconds 12)
set_tests_properties(linearizability PROPERTIES COST 100000 ENVIRONMENT
  "TMPDIR=/var/tmp;CONFIG_CENTER_BINARY=$<TARGET_FILE:config-center>;CONFIG_CENTER_DISK_FAULTS=$<TARGET_FILE:disk_faults>")
