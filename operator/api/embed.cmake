# Writes OUTPUT, a C++ source that holds all files of FOLDER as one YAML stream.
file(GLOB files ${FOLDER}/*.yaml)
file(WRITE ${OUTPUT} "namespace borealis::api {\nconst char* DefinitionsYaml() { return R\"yaml(")
foreach(file ${files})
  file(READ ${file} text)
  file(APPEND ${OUTPUT} "---\n${text}")
endforeach()
file(APPEND ${OUTPUT} ")yaml\"; }\n}\n")
