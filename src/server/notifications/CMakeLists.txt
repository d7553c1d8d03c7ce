cc_library(notifications)
if(BUILD_TESTING)
  target_compile_definitions(notifications_test PRIVATE CC_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
endif()
