# Writes OUTPUT, a C++ source that holds the SQL files of the applications in FOLDER.
file(GLOB files RELATIVE ${FOLDER} ${FOLDER}/*/*.sql)
file(WRITE ${OUTPUT} "#include <map>\n#include <string>\nnamespace borealis::chaos {\n"
  "const std::map<std::string, std::string>& ExampleFiles() {\n"
  "static const std::map<std::string, std::string> files = {\n")
foreach(file ${files})
  file(READ ${FOLDER}/${file} text)
  file(APPEND ${OUTPUT} "{\"${file}\", R\"sql(${text})sql\"},\n")
endforeach()
file(APPEND ${OUTPUT} "};\nreturn files;\n}\n}\n")
