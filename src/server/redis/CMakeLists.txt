cc_library(redis EXTERNAL PkgConfig::hiredis OpenSSL::SSL)
if(BUILD_TESTING)
  target_link_libraries(redis_test PRIVATE cc_base_testing)
endif()
