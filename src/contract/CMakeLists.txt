cc_library(contract)
cc_embed(cc_contract openapi_common ${CMAKE_CURRENT_SOURCE_DIR}/openapi_common.json)
