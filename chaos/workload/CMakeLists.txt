borealis_module(chaos_workload DEPS chaos_sql env base PRIVATE_EXTERNAL json)

# The example applications are compiled in, so that a ChaosTest needs no files.
file(GLOB scripts CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/examples/*/*.sql)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/examples.cc)
add_custom_command(
  OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${CMAKE_SOURCE_DIR}/examples -DOUTPUT=${embedded}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${scripts} embed.cmake)
target_sources(borealis_chaos_workload PRIVATE ${embedded})
set_source_files_properties(${embedded} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS "-w")
