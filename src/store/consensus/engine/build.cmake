# Builds the crate with cargo, at build time:
#   cmake -D CARGO=<program> -D SOURCE=<this directory> -D WORK_DIR=<cargo's files> -D LIBRARY=<result> -D PROFILE=<of Cargo.toml>
#     [-D FEATURES=<list>] [-D TRIPLE=<target of a cross build>] -P build.cmake
#
# Several build directories share WORK_DIR, so that the dependencies are compiled once. The lock makes them wait for each other.
cmake_minimum_required(VERSION 4.4)
file(MAKE_DIRECTORY ${WORK_DIR}/source/src)
file(LOCK ${WORK_DIR}/lock GUARD PROCESS)

# Cargo takes rustc from PATH, where an older one may come first.
cmake_path(GET CARGO PARENT_PATH toolchain)
set(ENV{PATH} "${toolchain}:$ENV{PATH}")

# Cargo writes a Cargo.lock beside Cargo.toml, so it works on a copy: the source tree stays as it is.
file(GLOB sources RELATIVE ${SOURCE} ${SOURCE}/Cargo.toml ${SOURCE}/src/*.rs)
file(GLOB copies RELATIVE ${WORK_DIR}/source ${WORK_DIR}/source/src/*.rs)
foreach(file IN LISTS copies)
  if(NOT file IN_LIST sources)
    file(REMOVE ${WORK_DIR}/source/${file})
  endif()
endforeach()
foreach(file IN LISTS sources)
  file(COPY_FILE ${SOURCE}/${file} ${WORK_DIR}/source/${file} ONLY_IF_DIFFERENT)
endforeach()

# Resolves the versions and downloads the crates. All versions are pinned, so crates that are here already are the right ones:
# only without them is the network needed.
foreach(mode --offline --quiet)
  execute_process(COMMAND ${CARGO} metadata ${mode} --format-version 1 --manifest-path ${WORK_DIR}/source/Cargo.toml
    OUTPUT_VARIABLE metadata ERROR_VARIABLE error RESULT_VARIABLE status)
  if(NOT status)
    break()
  endif()
endforeach()
if(status)
  message(FATAL_ERROR "cargo cannot get the crates of src/store/consensus/engine/Cargo.toml:\n${error}\n"
    "The first build on a machine needs access to the Rust registry. Check the network, set HTTPS_PROXY, or configure a "
    "mirror in ~/.cargo/config.toml. Then build again.")
endif()

# Without a committed Cargo.lock, Cargo.toml has to pin every crate.
file(READ ${WORK_DIR}/source/Cargo.toml manifest)
file(READ ${WORK_DIR}/source/Cargo.lock lock)
string(REGEX MATCHALL "name = \"[^\"]+\"\nversion = \"[^\"+]+" crates "${lock}")
foreach(crate IN LISTS crates)
  string(REGEX REPLACE "name = \"(.*)\"\nversion = \"(.*)" "\\1;\\2" crate "${crate}")
  list(GET crate 0 name)
  list(GET crate 1 version)
  string(REPLACE "." "\\." pattern "${version}")
  if(NOT name STREQUAL "cc-raft" AND NOT manifest MATCHES "\n${name} = [^\n]*\"=${pattern}\"" AND
     NOT manifest MATCHES "package = \"${name}\", version = \"=${pattern}\"")
    string(APPEND unpinned "\n  ${name} = { version = \"=${version}\", default-features = false }")
  endif()
endforeach()
if(unpinned)
  message(FATAL_ERROR "src/store/consensus/engine/Cargo.toml does not pin all crates. Add to its last section:${unpinned}")
endif()

# Panic messages name source files. Without the directories of this machine the same commit gives the same bytes everywhere.
if(NOT metadata MATCHES "\"manifest_path\":\"([^\"]*)/raft(-[0-9.]+)?/Cargo.toml\"")
  message(FATAL_ERROR "cargo metadata does not say where the crate raft is")
endif()
string(ASCII 31 separator)
set(ENV{CARGO_ENCODED_RUSTFLAGS}
  "--remap-path-prefix=${CMAKE_MATCH_1}=crates${separator}--remap-path-prefix=${WORK_DIR}=cargo")
if(TRIPLE)
  set(target --target ${TRIPLE})
endif()
execute_process(COMMAND ${CARGO} build --quiet --profile ${PROFILE} --locked --manifest-path ${WORK_DIR}/source/Cargo.toml
  --target-dir ${WORK_DIR}/target ${target} --features "${FEATURES}" RESULT_VARIABLE status)
if(status)
  message(FATAL_ERROR "cargo cannot build src/store/consensus/engine; its messages are above. It needs Rust 1.100 or later "
    "(script/bootstrap installs it)")
endif()
file(COPY_FILE ${WORK_DIR}/target/${TRIPLE}/${PROFILE}/libcc_raft.a ${LIBRARY} ONLY_IF_DIFFERENT)
