# The speed of the state and the log alone. script/bench measures the whole server.
add_executable(state_bench EXCLUDE_FROM_ALL state_bench.cc)
target_link_libraries(state_bench PRIVATE cc_state cc_warnings)
target_precompile_headers(state_bench REUSE_FROM cc_base)
add_executable(log_load EXCLUDE_FROM_ALL log_load.cc)
target_link_libraries(log_load PRIVATE cc_consensus cc_warnings)
# script/bench --nacos
add_executable(nacos_load EXCLUDE_FROM_ALL nacos_load.cc)
target_link_libraries(nacos_load PRIVATE cc_grpc PkgConfig::nghttp2 cc_warnings)
target_precompile_headers(nacos_load REUSE_FROM cc_base)

# Part of the normal build, because tests/integration/test_http_load.py runs it. Only the code that generates the load
# is optimized. It is linked first, so that its copies of templates are the ones kept.
set(directory ${CMAKE_CURRENT_SOURCE_DIR}/http_load)
set(tested ${directory}/load_stats.cc ${directory}/reply_reader.cc)
set(generator ${tested} ${directory}/load.cc ${directory}/load_connections.cc)
file(GLOB commands CONFIGURE_DEPENDS ${directory}/main.cc ${directory}/bench_*.cc)
cc_unity_sources(generator http_load_generator)
cc_unity_sources(commands http_load_commands)
set_property(SOURCE ${commands} APPEND PROPERTY COMPILE_OPTIONS ${CC_UNOPTIMIZED})
add_executable(http_load ${generator} ${commands} ${CC_SANITIZER_OBJECT})
target_include_directories(http_load PRIVATE .)
target_link_libraries(http_load PRIVATE cc_cli CLI11::CLI11 cc_warnings)
target_precompile_headers(http_load REUSE_FROM cc_cli)

file(GLOB tests CONFIGURE_DEPENDS ${directory}/*_test.cc)
cc_test_program(http_load_test base FILES ${tested} ${tests})
target_include_directories(http_load_test PRIVATE .)
add_dependencies(unit_tests http_load_test)
cc_unit_tests(http_load_test http_load short ${tests})

# For comparisons of script/bench. Not part of the normal build, which needs no gRPC: `ninja etcd_load`, after
# `script/bootstrap bench`.
find_package(gRPC CONFIG QUIET)
if(NOT gRPC_FOUND)
  return()
endif()
set(generated ${CMAKE_CURRENT_BINARY_DIR}/etcd.pb.cc ${CMAKE_CURRENT_BINARY_DIR}/etcd.grpc.pb.cc)
add_custom_command(OUTPUT ${generated} ${CMAKE_CURRENT_BINARY_DIR}/etcd.pb.h ${CMAKE_CURRENT_BINARY_DIR}/etcd.grpc.pb.h
  COMMAND protobuf::protoc --cpp_out=${CMAKE_CURRENT_BINARY_DIR} --grpc_out=${CMAKE_CURRENT_BINARY_DIR}
    --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin> -I ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/etcd.proto
  DEPENDS etcd.proto VERBATIM)
add_executable(etcd_load EXCLUDE_FROM_ALL etcd_load.cc ${generated})
target_include_directories(etcd_load SYSTEM PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(etcd_load PRIVATE gRPC::grpc++ protobuf::libprotobuf)
