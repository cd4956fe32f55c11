borealis_program(kubectl-borealis SOURCES main.cc DEPS env commands)
# kubectl runs the program under this name for shell completion.
add_custom_command(TARGET kubectl-borealis POST_BUILD
  COMMAND ${CMAKE_COMMAND} -E create_symlink kubectl-borealis
          $<TARGET_FILE_DIR:kubectl-borealis>/kubectl_complete-borealis)
