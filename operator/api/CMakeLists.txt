borealis_module(api DEPS base EXTERNAL json PRIVATE_EXTERNAL yaml)

# The parser takes its defaults and checks from the definitions themselves (schema.h).
file(GLOB definitions CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/crds/*.yaml)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/definitions.cc)
add_custom_command(
  OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${CMAKE_SOURCE_DIR}/crds -DOUTPUT=${embedded}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${definitions} embed.cmake)
target_sources(borealis_api PRIVATE ${embedded})
set_source_files_properties(${embedded} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS "-w")
