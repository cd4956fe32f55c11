foreach(module http server main)
  add_subdirectory(${module})
endforeach()
