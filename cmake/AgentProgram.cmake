# config-center-agent: `agent` and `run` in one small program, linked statically, for any Linux.
#
# Its files are compiled once more: each function gets a section of its own, so that the linker drops what is not used
# with the libraries that it would need. fmt and spdlog are header-only here, since Debian has them as shared libraries only.
set(names_base asio_impl async/deadline check clock compression crypto/certificate crypto/crypto error log system/file
  system/host_port system/local_addresses system/thread_name text/table text/text)
set(names_model encrypted_content name_mappings noun quote types)
set(names_documents formats/document formats/format formats/format_check formats/format_env formats/format_json
  formats/format_properties formats/format_toml formats/format_yaml formats/scalars keys/flat_keys keys/key_index
  keys/key_patterns keys/key_positions keys/nested_keys keys/properties_text keys/stages keys/value_kind
  merge/declaration merge/declared_order merge/merge_order merge/merged_document merge/source_selection
  keys/quoted_string merge/decrypted_values settings/yaml_field_reader)
set(names_contract cluster/instances codec common configs/configs configs/publish_response configs/watch operation
  record)
set(names_api_client call delta_read failover token_source watch)
set(names_agent hook agent atomic_file config_set config_watcher content disk_cache environment_variables
  program_trial file_reconciler kubernetes/kubernetes_client kubernetes/managed_kube_object kubernetes/object_data
  kubernetes/object_reconciler kubernetes/pod_template kubernetes/resource kubernetes/workload_status merged_configs
  apply_status_tracker process_group metrics_page process_lookup program_monitor program_runner server_pool settings
  status_reporter template code_loading_variables copy_key secret_redactor value_pairing)
set(names_http beast_impl client/client client/forward_proxy client/url message/dictionary message/request_response message/response_head
  transport/channel_binding transport/static_build)
set(names_cli address cli clients/agent clients/agent_options clients/run completion completion_engine credential_store
  deferred_signals help_formatter i18n option_advice option_validators session short_address structured_output suggestion
  table_output terminal usage_errors verb_aliases)
set(sources ${PROJECT_SOURCE_DIR}/src/agent_main.cc)
foreach(directory base model documents contract api_client agent net/http cli)
  get_filename_component(name ${directory} NAME)
  list(TRANSFORM names_${name} REPLACE "(.+)" "${PROJECT_SOURCE_DIR}/src/${directory}/\\1.cc" OUTPUT_VARIABLE files)
  list(APPEND sources ${files})
endforeach()
list(LENGTH sources count)
block(PROPAGATE sources)
  set(CC_UNITY_BATCH_SIZE ${count})  # each further file would compile fmt and spdlog again
  cc_unity_sources(sources agent_program)
endblock()

set(libraries "")
foreach(name boost_json yaml sodium ssl crypto z zstd)  # the OpenSSL of Debian 13 needs the last two
  find_library(CC_STATIC_${name} lib${name}.a)
  if(NOT CC_STATIC_${name})
    message(STATUS "config-center-agent is not built: lib${name}.a is missing")
    return()
  endif()
  list(APPEND libraries ${CC_STATIC_${name}})
endforeach()

add_executable(config-center-agent ${sources})
target_include_directories(config-center-agent PRIVATE src)
target_compile_definitions(config-center-agent PRIVATE FMT_HEADER_ONLY CC_VERSION="${PROJECT_VERSION}")
target_compile_options(config-center-agent PRIVATE -USPDLOG_COMPILED_LIB -USPDLOG_SHARED_LIB -Os -ffunction-sections
  -fdata-sections ${CC_LESS_INLINING})
target_link_libraries(config-center-agent PRIVATE cc_warnings ${libraries})
target_link_options(config-center-agent PRIVATE -static-pie -Wl,-z,pack-relative-relocs -Wl,--gc-sections -Wl,--strip-all)
set_target_properties(config-center-agent PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
