# The target cc_icu: ICU, linked statically, with the 500 KB of its 31 MB of data that src/base/text needs.
# The tables for NFC and for case are part of its code.
block()
  # The converters are those of Windows-1250, 1251 and 1252, of GBK with its base, and of Shift JIS.
  set(items nfkc_cf.nrm confusables.cfu cnvalias.icu ibm-5346_P100-1998.cnv ibm-5347_P100-1998.cnv ibm-5348_P100-1997.cnv
    windows-936-2000.cnv ibm-1386_P100-2001.cnv ibm-943_P15A-2003.cnv)

  find_package(ICU REQUIRED COMPONENTS uc)
  foreach(name icui18n icuuc icudata)
    find_library(CC_STATIC_${name} lib${name}.a REQUIRED)
  endforeach()
  find_program(CC_ICUPKG icupkg PATHS /usr/sbin REQUIRED)
  find_program(CC_GENCCODE genccode PATHS /usr/sbin REQUIRED)

  string(REGEX MATCH "^[0-9]+" major ${ICU_VERSION})
  set(directory ${PROJECT_BINARY_DIR}/icu)
  set(package icudt${major}l.dat)  # the name of the file is part of the name of each item
  list(JOIN items "\n" lines)
  file(CONFIGURE OUTPUT ${directory}/items.txt CONTENT "${lines}\n")
  # Debian has the data only as a library of one object file.
  add_custom_command(OUTPUT ${directory}/icudt${major}_dat.c
    COMMAND ${CMAKE_COMMAND} -E make_directory all
    COMMAND ${CMAKE_AR} x ${CC_STATIC_icudata} icudt${major}l_dat.o
    COMMAND ${CMAKE_OBJCOPY} -O binary --only-section=.rodata icudt${major}l_dat.o all/${package}
    COMMAND ${CC_ICUPKG} --extract items.txt --destdir all all/${package}
    COMMAND ${CC_ICUPKG} --type l --add items.txt --sourcedir all new ${package}
    COMMAND ${CMAKE_COMMAND} -E rename ${package} icudt${major}.dat  # which gives the symbol that ICU uses
    COMMAND ${CC_GENCCODE} --quiet icudt${major}.dat
    COMMAND ${CMAKE_COMMAND} -E rm -r all icudt${major}l_dat.o
    DEPENDS ${CC_STATIC_icudata} ${directory}/items.txt
    WORKING_DIRECTORY ${directory} COMMENT "Selecting the data of ICU" VERBATIM)
  add_library(cc_icu_data STATIC ${directory}/icudt${major}_dat.c)

  add_library(cc_icu INTERFACE)
  target_link_libraries(cc_icu INTERFACE ${CC_STATIC_icui18n} ${CC_STATIC_icuuc} cc_icu_data ${CMAKE_DL_LIBS})
endblock()
