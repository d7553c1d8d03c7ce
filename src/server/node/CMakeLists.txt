cc_library(node)
target_compile_definitions(cc_node PRIVATE CC_VERSION="${PROJECT_VERSION}")
