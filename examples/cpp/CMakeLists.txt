# cmake -B build && cmake --build build && build/shop
cmake_minimum_required(VERSION 3.18)
project(shop LANGUAGES CXX)

include(FetchContent)
FetchContent_Declare(config_center SOURCE_DIR ${PROJECT_SOURCE_DIR}/../.. SOURCE_SUBDIR clients/cpp)
FetchContent_MakeAvailable(config_center)

add_executable(shop main.cc)
target_link_libraries(shop PRIVATE config_center::config_center)
