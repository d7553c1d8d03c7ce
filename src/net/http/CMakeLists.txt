cc_library(http EXTERNAL OpenSSL::SSL PkgConfig::zlib)
if(BUILD_TESTING)
  target_link_libraries(http_test PRIVATE cc_base_testing)
endif()
