borealis_module(console DEPS base env console_http kube_client clusters sql_client cost monitoring)

# The web application is bundled with Node.js and compiled in. Without Node.js everything still
# builds, and the console refuses to start.
find_program(NPM_PROGRAM npm)
set(web ${CMAKE_SOURCE_DIR}/console/web)
set(assets ${CMAKE_CURRENT_BINARY_DIR}/assets.cc)
if(NPM_PROGRAM)
  file(GLOB_RECURSE web_sources CONFIGURE_DEPENDS ${web}/src/*)
  add_custom_command(
    OUTPUT ${assets}
    COMMAND ${web}/install
    COMMAND node bundle.mjs ${CMAKE_CURRENT_BINARY_DIR}
    WORKING_DIRECTORY ${web}
    DEPENDS ${web_sources} ${web}/bundle.mjs ${web}/package-lock.json
    COMMENT "Bundling the web console")
else()
  message(WARNING "npm was not found: building without the web console")
  set(assets ${CMAKE_CURRENT_BINARY_DIR}/no_assets.cc)
  file(CONFIGURE OUTPUT ${assets} CONTENT "#include \"console/server/assets.h\"
std::span<const borealis::console::Asset> borealis::console::Assets() { return {}; }\n")
endif()
target_sources(borealis_console PRIVATE ${assets})
set_source_files_properties(${assets} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS "-w")
