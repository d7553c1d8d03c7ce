cmake_minimum_required(VERSION 4.4)
file(STRINGS VERSION CC_VERSION LIMIT_COUNT 1)
# Debian and Ubuntu put the version into the name; most other systems do not.
find_program(CMAKE_C_COMPILER NAMES clang-22 clang REQUIRED)
find_program(CMAKE_CXX_COMPILER NAMES clang++-22 clang++ REQUIRED)
project(config-center VERSION ${CC_VERSION} LANGUAGES C CXX)

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22)
  message(FATAL_ERROR "Clang 22 or later is required, but ${CMAKE_CXX_COMPILER} is version "
    "${CMAKE_CXX_COMPILER_VERSION}. Install it (script/bootstrap build), and remove ${PROJECT_BINARY_DIR}.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
# Nodes of both architectures must compute the same. On Arm, char is unsigned by default, and a * b + c is rounded once.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  add_compile_options(-fsigned-char -ffp-contract=off)
endif()
list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
include(CTest)
include(Ccache)
include(Paths)
include(Warnings)
include(Hardening)
include(Console)
include(Documentation)
include(Embed)
include(Errors)
include(Library)

find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(CURL 7.88 REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS json url)
find_package(Protobuf REQUIRED)
find_library(CC_STATIC_protobuf libprotobuf.a REQUIRED)  # half of the shared library is not used
# The CMake files of Debian's SQLiteCpp use a deprecated name, which is nothing that a user of this build can change.
find_package(SQLite3 REQUIRED)
set_target_properties(SQLite::SQLite3 PROPERTIES DEPRECATION "")
find_package(SQLiteCpp REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(EXPAT REQUIRED)
find_package(pugixml REQUIRED)
find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)
include(Icu)
find_package(spdlog REQUIRED)
find_package(prometheus-cpp REQUIRED COMPONENTS core)
find_package(PkgConfig REQUIRED)
pkg_check_modules(yaml REQUIRED IMPORTED_TARGET yaml-0.1>=0.2.5)
pkg_check_modules(sodium REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(cjose REQUIRED IMPORTED_TARGET cjose)
find_library(CC_ZXCVBN zxcvbn REQUIRED)
find_library(CC_RE2 re2 REQUIRED)
pkg_check_modules(zstd REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(zlib REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(nghttp2 REQUIRED IMPORTED_TARGET libnghttp2)
# Distributions backport nghttp2's limits on floods, so its version says too little. This is the newest one.
include(CheckLibraryExists)
check_library_exists(${nghttp2_LINK_LIBRARIES} nghttp2_option_set_max_continuations "" CC_NGHTTP2_IS_PATCHED)
if(NOT CC_NGHTTP2_IS_PATCHED)
  unset(CC_NGHTTP2_IS_PATCHED CACHE)
  message(FATAL_ERROR "nghttp2 ${nghttp2_VERSION} lacks security fixes. Install your system's updates, or version 1.61 or later.")
endif()
pkg_check_modules(archive REQUIRED IMPORTED_TARGET libarchive)
pkg_check_modules(absl_time REQUIRED IMPORTED_TARGET absl_time)
# Only the headers of absl_btree are needed. Debian's absl_btree.pc also names libraries that each node would load: 2
# MB.
pkg_check_modules(absl_throw_delegate REQUIRED IMPORTED_TARGET absl_throw_delegate)
pkg_check_modules(sqlite3 REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(pqxx REQUIRED IMPORTED_TARGET libpqxx)
pkg_check_modules(hiredis REQUIRED IMPORTED_TARGET hiredis)
pkg_check_modules(ldap REQUIRED IMPORTED_TARGET ldap)
pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
if(BUILD_TESTING)
  find_package(GTest)
  if(NOT TARGET GTest::gmock)  # a package of its own in Debian
    message(STATUS "Tests are not built: GoogleTest or GoogleMock is missing. script/bootstrap installs them")
    set(BUILD_TESTING OFF)
  endif()
endif()

# Asio with its TLS part, and Beast, are compiled once, in src/base and src/net/http.
add_compile_definitions(SPDLOG_SHARED_LIB BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED
  BOOST_ASIO_DISABLE_BOOST_REGEX BOOST_ASIO_DISABLE_BOOST_DATE_TIME SPDLOG_FMT_EXTERNAL SPDLOG_COMPILED_LIB)
# Asio reuses freed blocks of any size, so thousands of waiting connections would each use a block that is too large.
# malloc is as fast, and more precise.
add_compile_definitions(BOOST_ASIO_RECYCLING_ALLOCATOR_CACHE_SIZE=0)
# A libstdc++ that was built for an old glibc, as that of conda-forge is, measures timeouts by the wall clock. When that
# is set back, every waiting job would stall.
add_compile_definitions(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1 _GLIBCXX_USE_PTHREAD_MUTEX_CLOCKLOCK=1)
if(CC_SANITIZE STREQUAL "thread")
  add_compile_definitions(BOOST_ASIO_DISABLE_FENCED_BLOCK)
endif()

add_custom_target(unit_tests)
add_custom_target(large_tests)
foreach(directory IN LISTS CC_LIBRARY_DIRS)
  add_subdirectory(src/${directory})
endforeach()

add_library(cc_main OBJECT src/main.cc)
target_link_libraries(cc_main PUBLIC cc_cli PRIVATE cc_warnings)
target_precompile_headers(cc_main REUSE_FROM cc_base)
if(CC_CONSOLE)
  cc_add_console(cc_main)
  cc_add_documentation(cc_main)
endif()

if(CC_HARDENED)
  include(FastStart)
endif()

# cc_program(<target> <directory> [<source>...]): links a program config-center in <directory>.
function(cc_program target directory)
  add_executable(${target} ${ARGN} ${CC_SANITIZER_OBJECT})
  if(CC_FAST_START_LIBRARIES)
    target_link_libraries(${target} PRIVATE ${CC_FAST_START_LIBRARIES})
    target_link_options(${target} PRIVATE -Wl,--as-needed)
    add_dependencies(${target} cc_deferred_libraries)
  endif()
  target_link_libraries(${target} PRIVATE cc_main cc_warnings)
  list(TRANSFORM CC_LIBRARY_DIRS REPLACE ".*/" "" OUTPUT_VARIABLE libraries)
  cc_link_optimized_first(${target} ${libraries})
  # Most memory of a publish is freed by another thread, which is slow with the system's malloc: jemalloc allows a
  # quarter more publishes. Sanitizers have their own malloc.
  if(NOT CC_SANITIZE)
    target_link_libraries(${target} PRIVATE PkgConfig::jemalloc)
  endif()
  if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
    target_link_options(${target} PRIVATE -Wl,--gc-sections,--icf=safe -Wl,-z,pack-relative-relocs)  # 2 MB less
  endif()
  set_target_properties(${target} PROPERTIES OUTPUT_NAME config-center RUNTIME_OUTPUT_DIRECTORY ${directory})
endfunction()

cc_program(config-center ${PROJECT_BINARY_DIR})
install(TARGETS config-center)
# Not in builds for a debugger or clang-tidy: config-center contains all its files.
if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND CC_UNITY_BATCH_SIZE GREATER 1)
  include(AgentProgram)
endif()
include(ClientProgram)

if(BUILD_TESTING)
  add_subdirectory(tests)
endif()
