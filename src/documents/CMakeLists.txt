cc_library(documents EXTERNAL yaml-cpp EXPAT::EXPAT)
if(TARGET documents_test)
  target_compile_definitions(documents_test PRIVATE CC_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
endif()
