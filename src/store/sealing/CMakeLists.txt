cc_library(sealing EXTERNAL PkgConfig::sodium)
