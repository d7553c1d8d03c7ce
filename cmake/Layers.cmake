# The libraries of src/, and which may link and include which, as data. A library is a directory with a CMakeLists.txt, and
# is named after the last part of its path. It may use the libraries on its line and nothing else; third-party libraries
# are confined to those that name them. cc_library() refuses anything else at configure time, and the test `layers`
# (script/check_layers.py) checks every #include against the same list.
#
#   CC_LIBRARY_DIRS     the directories, from the bottom to the top; each uses only those before it
#   CC_LAYER_<name>     the libraries that it may use
#   CC_EXTERNAL_<name>  third-party header prefixes that only the libraries naming them may include

set(CC_LIBRARY_DIRS
  base
  model
  documents documents/lint documents/schema
  net/http net/curl net/grpc
  monitoring
  store/proto store/state store/consensus store/view store/encryption
  contract
  server/identity server/ldap server/archive server/redis server/backup server/notifications server/service server/rollout server/api server/node
  api_client agent importers
  operations/deploy operations/playground
  cli/access cli)

set(CC_LAYER_base "")
set(CC_LAYER_model base)
set(CC_LAYER_documents base model)
set(CC_LAYER_lint base model documents)
set(CC_LAYER_schema base model documents lint)
set(CC_LAYER_http base model)
set(CC_LAYER_curl base)
set(CC_LAYER_grpc base model http)
set(CC_LAYER_monitoring base model documents)
set(CC_LAYER_proto "")
set(CC_LAYER_state base model documents schema proto)
set(CC_LAYER_consensus base model proto)
set(CC_LAYER_view base model)
set(CC_LAYER_encryption base model documents)
set(CC_LAYER_contract base model documents lint http)
set(CC_LAYER_identity base model)
set(CC_LAYER_ldap base)
set(CC_LAYER_archive base model state)
set(CC_LAYER_redis base model state)
set(CC_LAYER_backup base model curl proto state encryption)
set(CC_LAYER_notifications base model documents curl state encryption identity)
set(CC_LAYER_service base model documents lint schema proto state consensus view encryption identity ldap archive redis notifications contract)
set(CC_LAYER_rollout base model documents proto state encryption notifications service)
set(CC_LAYER_api base model documents http curl grpc proto state consensus view encryption identity ldap archive redis notifications service lint contract)
set(CC_LAYER_node base model documents http curl grpc monitoring proto state consensus view encryption identity ldap archive redis backup notifications service rollout api contract)
set(CC_LAYER_api_client base model http contract)
set(CC_LAYER_agent base model documents http contract api_client)
set(CC_LAYER_importers base model documents http curl contract api_client)
set(CC_LAYER_deploy base model documents monitoring backup)
set(CC_LAYER_playground base model deploy)
set(CC_LAYER_access base model documents lint schema http ldap notifications contract api_client)
set(CC_LAYER_cli base model documents lint schema http monitoring identity backup node agent importers deploy playground contract api_client access)

set(CC_EXTERNAL_base spdlog/ sodium openssl/ boost/asio/ssl archive.h archive_entry.h boost/process zlib zstd unicode/)
set(CC_EXTERNAL_model absl/)
set(CC_EXTERNAL_documents yaml.h toml++/ expat.h)
set(CC_EXTERNAL_schema re2/)
set(CC_EXTERNAL_http boost/beast openssl/ boost/asio/ssl zlib)
set(CC_EXTERNAL_curl curl/ openssl/)
set(CC_EXTERNAL_grpc nghttp2/ openssl/)
set(CC_EXTERNAL_monitoring prometheus/)
set(CC_EXTERNAL_state SQLiteCpp/ sqlite3 google/protobuf/io/)
set(CC_EXTERNAL_consensus openssl/ boost/asio/ssl google/protobuf/io/)
set(CC_EXTERNAL_view absl/)
set(CC_EXTERNAL_encryption sodium)
set(CC_EXTERNAL_identity sodium openssl/ cjose/ zxcvbn crypt.h)
set(CC_EXTERNAL_ldap ldap.h openldap.h openssl/)
set(CC_EXTERNAL_archive pqxx zlib)
set(CC_EXTERNAL_redis hiredis/ openssl/)
set(CC_EXTERNAL_backup archive.h archive_entry.h sodium absl/ openssl/ pugixml)
set(CC_EXTERNAL_service google/protobuf/io/)
set(CC_EXTERNAL_api google/protobuf/io/)
set(CC_EXTERNAL_agent kainjow/ sodium)
set(CC_EXTERNAL_deploy yaml-cpp/ crypt.h)  # yaml-cpp only writes; `documents` parses
set(CC_EXTERNAL_cli CLI/ boost/locale)
