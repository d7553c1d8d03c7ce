cc_library(importers)
