cmake_minimum_required(VERSION 3.18)
project(config_center VERSION 2.1.0 LANGUAGES CXX)
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

find_package(Threads REQUIRED)
# A project that includes this one can bring its own builds of these.
if(NOT TARGET CURL::libcurl)
  find_package(CURL 7.68 REQUIRED)
endif()
if(NOT TARGET OpenSSL::Crypto)
  find_package(OpenSSL 1.1.1 REQUIRED COMPONENTS Crypto)
endif()
if(NOT TARGET nlohmann_json::nlohmann_json)
  find_package(nlohmann_json 3.11 REQUIRED)
endif()

add_library(config_center
  src/disk_copy.cc src/encryption.cc src/files.cc src/key_usage.cc src/metrics.cc src/process.cc src/redaction.cc
  src/restart_keys.cc src/settings.cc src/snapshot.cc src/transport.cc src/untyped_text.cc src/watcher.cc)
add_library(config_center::config_center ALIAS config_center)
target_compile_features(config_center PUBLIC cxx_std_17)
target_compile_definitions(config_center PRIVATE CONFIG_CENTER_VERSION="${PROJECT_VERSION}")
target_include_directories(config_center PUBLIC
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_link_libraries(config_center PUBLIC nlohmann_json::nlohmann_json Threads::Threads
  PRIVATE CURL::libcurl OpenSSL::Crypto)
set_target_properties(config_center PROPERTIES POSITION_INDEPENDENT_CODE ON
  VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})

string(COMPARE EQUAL "${CMAKE_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}" top_level)
option(CONFIG_CENTER_INSTALL "Install the library and its CMake package" ${top_level})
if(CONFIG_CENTER_INSTALL)
  set(package ${CMAKE_INSTALL_LIBDIR}/cmake/config_center)
  write_basic_package_version_file(config_center-config-version.cmake COMPATIBILITY SameMajorVersion)
  install(TARGETS config_center EXPORT config_center-targets)
  install(EXPORT config_center-targets NAMESPACE config_center:: DESTINATION ${package})
  install(FILES cmake/config_center-config.cmake ${PROJECT_BINARY_DIR}/config_center-config-version.cmake
    DESTINATION ${package})
  install(DIRECTORY include/ TYPE INCLUDE)
  install(FILES LICENSE TYPE DOC)
endif()
