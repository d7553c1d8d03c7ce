cc_library(agent EXTERNAL yaml-cpp)
