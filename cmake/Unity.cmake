# cc_unity_sources(<variable> <name>): replaces the files in the variable by fewer ones that include them.
#
# Most compile time is spent on headers and templates, which are the same in many files. So up to CC_UNITY_BATCH_SIZE files
# are compiled at once, which takes a third of the time. Therefore a name in an unnamed namespace must be unique in its
# directory. With CC_UNITY_BATCH_SIZE=1 each file is compiled separately, for work on a single one.
#
# CMake's UNITY_BUILD does the same with absolute paths, which would become part of the program, and prevent ccache from
# using the results of another clone.
set(CC_UNITY_BATCH_SIZE 120 CACHE STRING "How many files of a directory are compiled at once")

function(cc_unity_sources variable name)
  if(CC_UNITY_BATCH_SIZE LESS 2 OR NOT ${variable})
    return()
  endif()
  set(files ${${variable}})
  list(SORT files)
  list(LENGTH files count)
  # Groups of equal size: a small rest would pay for all the headers again.
  math(EXPR groups "(${count} + ${CC_UNITY_BATCH_SIZE} - 1) / ${CC_UNITY_BATCH_SIZE}")
  math(EXPR size "(${count} + ${groups} - 1) / ${groups}")
  set(out "")
  set(offset 0)
  while(offset LESS count)
    list(SUBLIST files ${offset} ${size} batch)
    list(LENGTH out number)
    math(EXPR offset "${offset} + ${size}")
    set(content "")
    foreach(file IN LISTS batch)
      file(RELATIVE_PATH file ${PROJECT_SOURCE_DIR}/src ${file})
      string(APPEND content "#include \"${file}\"\n")
    endforeach()
    set(unity_file ${CMAKE_CURRENT_BINARY_DIR}/unity/${name}_${number}.cc)
    file(CONFIGURE OUTPUT ${unity_file} CONTENT "${content}" @ONLY)
    list(APPEND out ${unity_file})
  endwhile()
  set(${variable} ${out} PARENT_SCOPE)
endfunction()
