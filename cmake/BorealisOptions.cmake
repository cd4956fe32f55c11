# Language level, warnings, optimisation, sanitizers, compiler cache and linker.
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "" FORCE)
endif()
# -g1 keeps line numbers for stack traces at a fraction of the size and compile time of -g.
# NDEBUG stays undefined: assertions are part of the product (CONTRIBUTING.md).
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1")
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1")
set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O2 -g1")

add_compile_options(-Wall -Wextra -Wno-unused-parameter -fno-omit-frame-pointer)
# Modules are static libraries: nobody replaces their functions at run time, so they may be inlined.
add_compile_options(-fno-semantic-interposition)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "aarch64|arm64")
  # Members and writers of both architectures must compute the same bytes and the same floats.
  add_compile_options(-fsigned-char -ffp-contract=off)
endif()
option(BOREALIS_WERROR "Treat warnings as errors" ON)
if(BOREALIS_WERROR)
  add_compile_options(-Werror)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # gcc 12 reports these inside its own standard library at -O2 (GCC bugs 105329, 105651, 107852).
  add_compile_options(-Wno-restrict -Wno-stringop-overflow -Wno-array-bounds
                      -Wno-maybe-uninitialized -Wno-dangling-pointer)
endif()

set(BOREALIS_SANITIZE "" CACHE STRING "address, thread or empty")
if(BOREALIS_SANITIZE)
  add_compile_options(-fsanitize=${BOREALIS_SANITIZE})
  add_link_options(-fsanitize=${BOREALIS_SANITIZE})
  if(BOREALIS_SANITIZE STREQUAL "address")
    add_compile_options(-fsanitize=undefined)
    add_link_options(-fsanitize=undefined)
  endif()
  add_compile_options(-O1)  # builds sooner, and its reports have more of the stack
endif()

# Fuzz targets (borealis_fuzzer) as libFuzzer programs; needs clang. All code is instrumented.
option(BOREALIS_FUZZ "Build the fuzz targets with libFuzzer" OFF)
if(BOREALIS_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=undefined)
  add_link_options(-fsanitize=address,undefined)
endif()

# A planted bug turns a checker's test into a test of the checker (docs/design/planted-bugs.md).
# Empty in every build that is shipped.
set(BOREALIS_PLANT "" CACHE STRING "name of the planted bug, or empty")

# The simulator's planted bugs (common/base/mutant.h), one of which is chosen when it starts.
option(BOREALIS_MUTANTS "Build with the simulator's planted bugs: never shipped" OFF)

# Defines the macros of the planted bugs in the current directory. Only the storage node and the
# simulator read them; all other objects are the same in every preset and come from the cache.
function(borealis_define_planted_bugs)
  if(BOREALIS_PLANT)
    string(TOUPPER ${BOREALIS_PLANT} plant_upper)
    add_compile_definitions(BOREALIS_PLANT_${plant_upper}=1)
  endif()
  if(BOREALIS_MUTANTS)
    add_compile_definitions(BOREALIS_MUTANTS=1)
  endif()
endfunction()

# Profile-guided builds of the simulator and of the servers; scripts/build trains them.
set(BOREALIS_PROFILE "" CACHE STRING "generate, use or empty")
set(BOREALIS_TRAINING_PRESET training CACHE STRING "the preset whose programs write the profile")
if(BOREALIS_PROFILE)
  set(profile -fprofile-${BOREALIS_PROFILE}=${CMAKE_SOURCE_DIR}/build/${BOREALIS_TRAINING_PRESET}/profile
              -fprofile-prefix-path=${CMAKE_BINARY_DIR} -fomit-frame-pointer)
  # Threads race on the counters, and code that the training misses must not be optimised for size.
  list(APPEND profile -fprofile-update=single -fprofile-correction -fprofile-partial-training)
  add_compile_options(${profile} -Wno-missing-profile)
  add_link_options(${profile})
  if(BOREALIS_PROFILE STREQUAL use)
    # Generated sources have another path in the training build, which GCC takes for an edit.
    add_compile_options(-Wno-coverage-mismatch)
    add_link_options(-Wno-stringop-overflow)  # the false reports named above recur at link time
  endif()
endif()

# Releases are built as Release or with a profile. They lack the faults that tests turn on at run
# time (common/base/test_build.h).
if(CMAKE_BUILD_TYPE STREQUAL Release OR BOREALIS_PROFILE)
  set(BOREALIS_SHIPPED ON)
  add_compile_definitions(BOREALIS_SHIPPED=1)
endif()

find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM AND NOT BOREALIS_PROFILE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # base_dir and no hashed directory: clones at different paths share the cache.
  set(launcher ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1
               CCACHE_SLOPPINESS=time_macros,pch_defines ${CCACHE_PROGRAM})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
  set(CMAKE_C_COMPILER_LAUNCHER ${launcher})
endif()

find_program(MOLD_PROGRAM mold)
if(MOLD_PROGRAM AND NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION)
  add_link_options(-fuse-ld=mold)
endif()
add_link_options(-Wl,--as-needed)
