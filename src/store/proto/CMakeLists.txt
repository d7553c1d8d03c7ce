# Generated from proto/. Compiled without our warnings.
cc_check_layer(proto)
protobuf_generate_cpp(sources headers ${PROJECT_SOURCE_DIR}/proto/command.proto ${PROJECT_SOURCE_DIR}/proto/peer.proto
                      ${PROJECT_SOURCE_DIR}/proto/legacy_change_request.proto)
add_library(cc_proto STATIC ${sources} ${headers})
target_include_directories(cc_proto SYSTEM PUBLIC ${PROJECT_BINARY_DIR}/src)
target_link_libraries(cc_proto PUBLIC ${CC_STATIC_protobuf})
target_compile_options(cc_proto PRIVATE -w)
cc_optimize(proto "" ${sources})
add_custom_target(cc_proto_generated DEPENDS ${sources} ${headers})
add_dependencies(generated cc_proto_generated)
