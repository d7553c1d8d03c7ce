cc_library(schema EXTERNAL ${CC_RE2})
if(TARGET schema_test)
  # The official tests of JSON Schema, where Debian's package json-schema-test-suite is installed.
  target_compile_definitions(schema_test PRIVATE CC_JSON_SCHEMA_TESTS="/usr/share/json-schema-test-suite/tests")
endif()
