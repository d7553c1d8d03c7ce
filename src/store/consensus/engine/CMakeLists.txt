# The target cc_raft: the Rust library raft-rs with the C interface cc_raft.h. See README.md.
function(cc_check_cargo result program)
  execute_process(COMMAND ${program} --version OUTPUT_VARIABLE output ERROR_QUIET)
  string(REGEX MATCH "[0-9]+\\.[0-9]+" version "${output}")
  if("${version}" VERSION_LESS 1.100)
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()
find_program(CC_CARGO cargo VALIDATOR cc_check_cargo)
if(NOT CC_CARGO)
  message(FATAL_ERROR "Rust 1.100 or later with cargo is required. Run script/bootstrap build, or install it with rustup.")
endif()
# The presets set it to a directory in ~/.cache, which all clones share, as they share ccache.
set(CC_CARGO_DIR ${PROJECT_BINARY_DIR}/cargo CACHE PATH "Where cargo keeps what it builds")
if(CMAKE_CROSSCOMPILING)
  set(cross -D TRIPLE=${CMAKE_SYSTEM_PROCESSOR}-unknown-linux-gnu)
endif()

function(cc_raft_library target features)
  set(library ${CMAKE_CURRENT_BINARY_DIR}/lib${target}.a)
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/src/*.rs)
  add_custom_command(OUTPUT ${library}
    COMMAND ${CMAKE_COMMAND} -D CARGO=${CC_CARGO} -D SOURCE=${CMAKE_CURRENT_SOURCE_DIR} -D WORK_DIR=${CC_CARGO_DIR}
      -D LIBRARY=${library} -D PROFILE=$<IF:$<BOOL:${CC_OPTIMIZE_ALL}>,release,quick> -D FEATURES=${features}
      ${cross} -P ${CMAKE_CURRENT_SOURCE_DIR}/build.cmake
    DEPENDS build.cmake Cargo.toml ${sources}
    COMMENT "Building raft-rs with cargo (1 to 2 minutes the first time)" VERBATIM)
  add_custom_target(${target}_build DEPENDS ${library})  # not part of `all`: built when something links it
  add_library(${target} STATIC IMPORTED GLOBAL)
  set_target_properties(${target} PROPERTIES IMPORTED_LOCATION ${library} INTERFACE_INCLUDE_DIRECTORIES ${PROJECT_SOURCE_DIR}/src)
  add_dependencies(${target} ${target}_build)
endfunction()

cc_raft_library(cc_raft "")

if(BUILD_TESTING)
  add_executable(engine_test cc_raft_test.cc ${CC_SANITIZER_OBJECT})
  target_link_libraries(engine_test PRIVATE cc_raft cc_warnings GTest::gmock GTest::gtest_main)
  target_compile_options(engine_test PRIVATE ${CC_UNOPTIMIZED})
  add_dependencies(unit_tests engine_test)
  cc_unit_tests(engine_test consensus/engine short cc_raft_test.cc)

  cc_raft_library(cc_raft_breakable breakable-rules)  # for simulation/broken_rules_test.cc
endif()
