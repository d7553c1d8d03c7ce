cc_library(lint)
if(TARGET lint_test)
  target_compile_definitions(lint_test PRIVATE CC_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
endif()
