cc_library(importers OPTIMIZE package)
