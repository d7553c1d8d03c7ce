# cc_library(<folder> [EXTERNAL <targets>...] [PRECOMPILED <headers>...])
#
# PRECOMPILED: headers that most of its files include, beside those that all have precompiled.
#
# The static library of a folder of cmake/Layers.cmake, from every *.cc below it; every *_test.cc
# beside them becomes <folder>_test, every test_*.cc a library for the tests, cc_<folder>_testing. It links all folders that cmake/Layers.cmake
# allows it, and no other.
#
# Every *_large_test.cc becomes <folder>_large_test instead: tests of the time and memory that large inputs take. They are
# optimized, and run only in the release build: with sanitizers they would measure the sanitizer.
include(${CMAKE_CURRENT_LIST_DIR}/Layers.cmake)
include(Optimization)
include(Together)
include(UnitTests)

if(CC_SANITIZE)
  add_library(cc_sanitizer OBJECT ${PROJECT_SOURCE_DIR}/cmake/sanitizer.cc)
  set(CC_SANITIZER_OBJECT $<TARGET_OBJECTS:cc_sanitizer>)
endif()

function(cc_check_layer folder)
  list(TRANSFORM CC_FOLDERS REPLACE ".*/" "" OUTPUT_VARIABLE names)
  if(NOT folder IN_LIST names)
    message(FATAL_ERROR "layers: ${folder} is not in cmake/Layers.cmake; add a line that says what it may use")
  endif()
  list(FIND names ${folder} mine)
  foreach(used IN LISTS CC_LAYER_${folder})
    list(FIND names ${used} theirs)
    if(theirs EQUAL -1 OR NOT theirs LESS mine)
      message(FATAL_ERROR "layers: ${folder} may not use ${used}: includes go downward only")
    endif()
  endforeach()
endfunction()

# Headers that nearly every file includes, or that take long to compile.
set(CC_PRECOMPILED <boost/asio/awaitable.hpp> <boost/asio/co_spawn.hpp> <boost/asio/ip/tcp.hpp> <boost/asio/steady_timer.hpp>
  <boost/asio/use_awaitable.hpp> <boost/json.hpp> <fmt/format.h> <chrono> <expected> <functional> <map> <memory>
  <optional> <span> <string> <string_view> <unordered_map> <variant> <vector>)

# A program of GoogleTest. Its own files are not optimized, unless it is OPTIMIZED because its speed matters.
function(cc_test_program target folder)
  cmake_parse_arguments(PARSE_ARGV 2 arg "OPTIMIZED" "" "FILES;EXTERNAL")
  cc_together(arg_FILES ${target})
  add_executable(${target} ${arg_FILES} ${CC_SANITIZER_OBJECT})
  target_link_libraries(${target} PRIVATE cc_${folder} $<TARGET_NAME_IF_EXISTS:cc_${folder}_testing> cc_warnings
    ${arg_EXTERNAL} GTest::gmock GTest::gtest_main)
  if(arg_OPTIMIZED)
    target_compile_options(${target} PRIVATE ${CC_LESS_INLINING})
    cc_link_optimized_first(${target} ${CC_LAYER_${folder}} ${folder})
  else()
    target_compile_options(${target} PRIVATE ${CC_UNOPTIMIZED})
  endif()
  target_precompile_headers(${target} REUSE_FROM cc_test_headers)
endfunction()

function(cc_library folder)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "EXTERNAL;PRECOMPILED")
  cc_check_layer(${folder})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
  # A folder below with a CMakeLists.txt builds its own files.
  file(GLOB separate ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
  foreach(list IN LISTS separate)
    get_filename_component(below ${list} DIRECTORY)
    file(GLOB_RECURSE its_files ${below}/*.cc)
    list(REMOVE_ITEM sources ${its_files})
  endforeach()
  set(tests ${sources})
  set(testing ${sources})
  list(FILTER sources EXCLUDE REGEX "_test\\.cc$|/test_[a-z_]*\\.cc$")
  list(FILTER tests INCLUDE REGEX "_test\\.cc$")
  list(FILTER testing INCLUDE REGEX "/test_[a-z_]*\\.cc$")

  set(large_tests ${tests})
  list(FILTER tests EXCLUDE REGEX "_large_test\\.cc$")
  list(FILTER large_tests INCLUDE REGEX "_large_test\\.cc$")

  cc_group_by_optimization(sources ${folder})
  add_library(cc_${folder} STATIC ${sources})
  target_include_directories(cc_${folder} PUBLIC ${PROJECT_SOURCE_DIR}/src)
  foreach(used IN LISTS CC_LAYER_${folder})
    target_link_libraries(cc_${folder} PUBLIC cc_${used})
  endforeach()
  target_link_libraries(cc_${folder} PRIVATE cc_warnings ${arg_EXTERNAL})
  if(arg_PRECOMPILED OR folder STREQUAL "base")
    target_precompile_headers(cc_${folder} PRIVATE ${CC_PRECOMPILED} ${arg_PRECOMPILED})
  else()
    target_precompile_headers(cc_${folder} REUSE_FROM cc_base)
  endif()

  if(BUILD_TESTING AND testing)
    cc_together(testing ${folder}_testing)
    add_library(cc_${folder}_testing STATIC ${testing})
    target_link_libraries(cc_${folder}_testing PUBLIC cc_${folder} GTest::gtest PRIVATE cc_warnings)
    target_compile_options(cc_${folder}_testing PRIVATE ${CC_UNOPTIMIZED})
    target_precompile_headers(cc_${folder}_testing REUSE_FROM cc_base)
  endif()
  if(BUILD_TESTING AND folder STREQUAL "base")
    file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/test_headers.cc CONTENT "")
    add_library(cc_test_headers STATIC ${CMAKE_CURRENT_BINARY_DIR}/test_headers.cc)
    target_link_libraries(cc_test_headers PRIVATE cc_base cc_warnings GTest::gmock)
    target_precompile_headers(cc_test_headers PRIVATE ${CC_PRECOMPILED} <gmock/gmock.h> <gtest/gtest.h>)
  endif()
  if(BUILD_TESTING AND tests)
    cc_test_program(${folder}_test ${folder} FILES ${tests} EXTERNAL ${arg_EXTERNAL})
    add_dependencies(unit_tests ${folder}_test)
    cc_unit_tests(${folder}_test ${folder} TIMEOUT 2400 FILES ${tests})
  endif()
  if(BUILD_TESTING AND large_tests)
    cc_test_program(${folder}_large_test ${folder} OPTIMIZED FILES ${large_tests} EXTERNAL ${arg_EXTERNAL})
    add_dependencies(large_tests ${folder}_large_test)
    cc_unit_tests(${folder}_large_test ${folder}/large TIMEOUT 2400 FILES ${large_tests})
  endif()
endfunction()
