# cc_together(<variable> <name>): replaces the files in the variable by fewer ones that include them.
#
# Most compile time is spent on headers and templates, which are the same in many files. So up to CC_TOGETHER files
# are compiled at once, which takes a third of the time. Therefore a name in an unnamed namespace must be unique in its
# folder. With CC_TOGETHER=1 each file is compiled separately, for work on a single one.
#
# CMake's UNITY_BUILD does the same with absolute paths, which would become part of the program, and prevent ccache from
# using the results of another clone.
set(CC_TOGETHER 80 CACHE STRING "How many files of a folder are compiled at once")

function(cc_together variable name)
  if(CC_TOGETHER LESS 2 OR NOT ${variable})
    return()
  endif()
  set(files ${${variable}})
  list(SORT files)
  list(LENGTH files count)
  # Groups of equal size: a small rest would pay for all the headers again.
  math(EXPR groups "(${count} + ${CC_TOGETHER} - 1) / ${CC_TOGETHER}")
  math(EXPR size "(${count} + ${groups} - 1) / ${groups}")
  set(out "")
  set(at 0)
  while(at LESS count)
    list(SUBLIST files ${at} ${size} some)
    list(LENGTH out number)
    math(EXPR at "${at} + ${size}")
    set(content "")
    foreach(file IN LISTS some)
      file(RELATIVE_PATH file ${PROJECT_SOURCE_DIR}/src ${file})
      string(APPEND content "#include \"${file}\"\n")
    endforeach()
    set(together ${CMAKE_CURRENT_BINARY_DIR}/together/${name}_${number}.cc)
    file(CONFIGURE OUTPUT ${together} CONTENT "${content}" @ONLY)
    list(APPEND out ${together})
  endwhile()
  set(${variable} ${out} PARENT_SCOPE)
endfunction()
