# cc_add_documentation(<program>): Zensical builds the site of docs/ in both languages, and its files become part of the
# program, which serves them at /docs/. The build fails if a link is broken. Its packages go to the build directory.
function(cc_add_documentation program)
  set(site ${PROJECT_SOURCE_DIR}/docs/site)
  set(out ${PROJECT_BINARY_DIR}/documentation)
  execute_process(COMMAND ${Python3_EXECUTABLE} -m pip --version RESULT_VARIABLE missing OUTPUT_QUIET ERROR_QUIET)
  if(missing)
    message(FATAL_ERROR "The documentation needs pip. script/bootstrap build installs it; -DCC_CONSOLE=OFF builds without the "
      "web console and the documentation.")
  endif()

  add_custom_command(OUTPUT ${out}/packages/installed
    COMMAND ${CMAKE_COMMAND} -E rm -rf ${out}/packages
    COMMAND ${Python3_EXECUTABLE} -m pip install --quiet --disable-pip-version-check --root-user-action=ignore --no-compile --no-deps
      --target ${out}/packages --requirement ${site}/requirements.txt
    COMMAND ${CMAKE_COMMAND} -E touch ${out}/packages/installed
    DEPENDS ${site}/requirements.txt COMMENT "Installing what builds the documentation" VERBATIM)

  file(GLOB pages CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/*.md ${PROJECT_SOURCE_DIR}/docs/*.md ${PROJECT_SOURCE_DIR}/docs/*/*.md
    ${PROJECT_SOURCE_DIR}/docs/zh/*/*.md ${PROJECT_SOURCE_DIR}/docs/images/* ${PROJECT_SOURCE_DIR}/clients/*/README*.md)
  add_custom_command(OUTPUT ${out}/documentation.cc ${out}/documentation.bin
    COMMAND ${CMAKE_COMMAND} -E env PYTHONPATH=${out}/packages ${Python3_EXECUTABLE} ${site}/build.py ${out}/work ${out}/dist
    COMMAND node ${PROJECT_SOURCE_DIR}/cmake/pack_files.mjs documentation ${out}/dist ${out}
    DEPENDS ${out}/packages/installed ${pages} ${site}/build.py ${site}/navigation.toml ${site}/search.js
      ${PROJECT_SOURCE_DIR}/cmake/pack_files.mjs
    COMMENT "Building the documentation" VERBATIM)
  add_custom_target(documentation_files DEPENDS ${out}/documentation.cc)
  add_dependencies(${program} documentation_files)
  target_sources(${program} PRIVATE ${out}/documentation.cc)
  set_source_files_properties(${out}/documentation.cc PROPERTIES OBJECT_DEPENDS ${out}/documentation.bin)
endfunction()
