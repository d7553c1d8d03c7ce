cc_library(grpc EXTERNAL OpenSSL::SSL PkgConfig::nghttp2)
if(BUILD_TESTING)
  target_link_libraries(grpc_test PRIVATE cc_base_testing)
endif()
