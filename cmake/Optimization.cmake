# How much each file is optimized. Optimizing takes half of the compile time, and most files do not need it.
#
#            script/server   script/package (CC_OPTIMIZE_ALL)
#   hot      -O2             -O2                  each read, watch or publish runs it
#   warm     -O2, less inlining                   its work grows with the size of a document or of the state
#   cold     -O0             as warm              all other files
#
# The lists come from profiles: docs/developers/development.md#optimization. Paths are below src/, without ".cc".
option(CC_OPTIMIZE_ALL "Optimize all files, as in the packages" OFF)

set(CC_HOT_FILES base/* documents/formats/* documents/lint/yaml documents/lint/yaml_plain_scalar
  store/state/index/terms model/* monitoring/request_stats net/grpc/* net/http/beast_impl
  net/http/connection* net/http/message/* net/http/router net/http/server net/http/transport/*
  server/api/apollo/case_variants server/api/apollo/configs server/api/apollo/namespace server/api/apollo/request
  server/api/authentication server/api/cached_response server/api/consul/read server/api/consul/request
  server/api/forwarding server/api/nacos/payload server/api/native/body_check server/api/native/configs/configs
  server/api/native/configs/merged server/api/native/configs/watch server/api/native/handler server/api/native/long_poll
  server/api/native/responses server/api/native/route_registry server/api/request_fingerprint server/api/session_cookie
  server/api/spring/request server/identity/* server/service/access/rate_limiter server/service/access/session_cache
  server/service/authorization server/service/await_log server/service/checks/content_check
  server/service/checks/edit_effects server/service/checks/warning_collector
  server/service/checks/content_policy server/service/cluster/propagation server/service/cluster/raft_cluster
  server/service/command_validation
  server/service/configs/command_conversion server/service/configs/configs server/service/context
  server/service/freshness server/service/instances/instance_codec server/service/instances/instance_queries
  server/service/instances/instance_record server/service/instances/instance_registry
  server/service/instances/instance_tracking server/service/instances/process_table
  server/service/propose server/service/reads/config_lookup
  server/service/reads/property_sources server/service/recent_commits server/service/response_cache
  server/service/response_key server/service/secrets/content_encryption server/service/secrets/secret_access
  server/service/secrets/secret_visibility server/service/watch store/consensus/* store/encryption/*
  store/state/apply/apply store/state/apply/apply_configs store/state/apply/apply_context store/state/apply/apply_state
  store/state/apply/apply_keyring store/state/apply/audit_quotas store/state/apply/conflicts
  store/state/apply/idempotency_store store/state/changes/publish store/state/changes/change_rows
  store/state/changes/policy_cache
  store/state/cluster_clock store/state/commands/leader_time store/state/schemas/apply_schemas
  store/state/sqlite/checksum store/state/sqlite/database store/state/sqlite/deferred_writes
  store/state/sqlite/page_checksums store/state/state store/state/tables/compressed_contents
  store/state/tables/identity_rows store/state/tables/release_rows store/view/*)

set(CC_WARM_FILES
  documents/diff/* documents/edit/* documents/keys/* documents/lint/* documents/merge/* documents/promote/*
  documents/schema/* documents/search/*
  store/state/index/* store/state/queries/address_scanner store/state/queries/queries_audit store/state/queries/queries_history
  store/state/queries/queries_search server/service/configs/compare
  contract/operation contract/record contract/codec contract/configs/publish_response contract/configs/releases
  server/node/leader/changes/work_analysis server/node/leader/changes/work_verdict
  server/node/admission server/node/io_thread server/node/state_machine server/node/thread_preemption_policy)

foreach(level HOT WARM)
  set(CC_${level}_SOURCES "")
  foreach(pattern IN LISTS CC_${level}_FILES)
    file(GLOB_RECURSE found ${PROJECT_SOURCE_DIR}/src/${pattern}.cc)
    if(NOT found)
      message(FATAL_ERROR "cmake/Optimization.cmake lists src/${pattern}.cc, which does not exist. Correct the list")
    endif()
    list(APPEND CC_${level}_SOURCES ${found})
  endforeach()
endforeach()

# Inlining only small functions saves a third of the compile time.
set(CC_LESS_INLINING -mllvm=-inline-threshold=25 -mllvm=-inlinehint-threshold=50)
set(CC_UNOPTIMIZED "")
if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  # Clang would refuse a header that was precompiled with -O2, because of the macro __OPTIMIZE__. Ninja and
  # script/bootstrap keep that header current. Without it, glibc would warn that _FORTIFY_SOURCE needs optimization.
  set(CC_UNOPTIMIZED -O0 -Xclang=-fno-validate-pch -U_FORTIFY_SOURCE)
endif()

# cc_group_by_optimization(<variable> <name>): as cc_unity_sources(), with the files of each level in groups of their own.
function(cc_group_by_optimization variable name)
  set(hot "")
  set(warm "")
  set(cold "")
  foreach(file IN LISTS ${variable})
    if(CC_UNOPTIMIZED AND file IN_LIST CC_HOT_SOURCES)
      list(APPEND hot ${file})
    elseif(NOT CC_UNOPTIMIZED OR CC_OPTIMIZE_ALL OR file IN_LIST CC_WARM_SOURCES)
      list(APPEND warm ${file})
    else()
      list(APPEND cold ${file})
    endif()
  endforeach()
  foreach(level hot warm cold)
    cc_unity_sources(${level} ${name}_${level})
  endforeach()
  set_source_files_properties(${warm} PROPERTIES COMPILE_OPTIONS "${CC_LESS_INLINING}")
  set_source_files_properties(${cold} PROPERTIES COMPILE_OPTIONS "${CC_UNOPTIMIZED}")
  set(${variable} ${hot} ${warm} ${cold} PARENT_SCOPE)
endfunction()

# cc_link_optimized_first(<program> <library>...): of a template or inline function that several files have, the linker
# keeps the first copy. This makes it the fastest one.
function(cc_link_optimized_first program)
  if(NOT CC_UNOPTIMIZED)
    return()
  endif()
  foreach(level hot warm)
    foreach(library IN LISTS ARGN)
      target_sources(${program} PRIVATE "$<FILTER:$<TARGET_OBJECTS:cc_${library}>,INCLUDE,/unity/${library}_${level}_>")
    endforeach()
  endforeach()
endfunction()
