# Most of the compile time goes into parsing the standard library's and GoogleTest's headers. Unity
# batches parse them once for several files, and tests, which are not optimised, share a
# precompiled header.
option(BOREALIS_UNITY "Compile each module in unity batches" ON)
find_package(Python3 REQUIRED COMPONENTS Interpreter)

# Compiles the given sources of `target` in batches (unity_batches.py chooses them).
function(borealis_unity target)
  list(LENGTH ARGN count)
  if(NOT BOREALIS_UNITY OR count LESS 2)
    return()
  endif()
  execute_process(COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/cmake/unity_batches.py ${ARGN}
                  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
                  OUTPUT_VARIABLE batches OUTPUT_STRIP_TRAILING_WHITESPACE
                  COMMAND_ERROR_IS_FATAL ANY)
  string(REPLACE "\n" ";" batches "${batches}")
  set(number 0)
  foreach(batch ${batches})
    string(REPLACE "," ";" files ${batch})
    math(EXPR number "${number} + 1")
    # CMake would write absolute paths into its own unity files, and clones at different paths
    # could then not share the compiler cache.
    set(text "")
    foreach(file ${files})
      get_filename_component(file ${file} ABSOLUTE)
      file(RELATIVE_PATH file ${CMAKE_SOURCE_DIR} ${file})
      string(APPEND text "#include \"${file}\"\n")
    endforeach()
    set(unity_file ${CMAKE_BINARY_DIR}/unity/${target}_${number}.cc)
    file(CONFIGURE OUTPUT ${unity_file} CONTENT "${text}" @ONLY)
    target_sources(${target} PRIVATE ${unity_file})
    list(APPEND batched ${files})
  endforeach()
  get_target_property(sources ${target} SOURCES)
  list(REMOVE_ITEM sources ${batched})
  set_target_properties(${target} PROPERTIES SOURCES "${sources}")
  # A class of an included .cc file may have members whose types are file-local.
  target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endfunction()

# The owner of the precompiled header is a program, because GCC takes the header only with the flags
# that it was made with, and libraries are compiled with -fPIC where programs have -fPIE.
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/unity/test_headers.cc CONTENT "int main() {}\n")
add_executable(test_headers EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/unity/test_headers.cc)
target_compile_options(test_headers PRIVATE -O0)
target_link_libraries(test_headers PRIVATE GTest::gtest)
target_precompile_headers(test_headers PRIVATE
  <algorithm> <array> <atomic> <charconv> <chrono> <cmath> <cstring> <deque> <functional> <map>
  <memory> <mutex> <optional> <set> <span> <string> <unordered_map> <unordered_set> <variant>
  <vector> <gtest/gtest.h>)

# Compiles the test program `target` without optimisation and with the precompiled header.
function(borealis_compile_as_test target)
  target_compile_options(${target} PRIVATE -O0)
  target_precompile_headers(${target} REUSE_FROM test_headers)
endfunction()
