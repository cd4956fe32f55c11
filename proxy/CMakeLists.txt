foreach(folder protocol pool main)
  add_subdirectory(${folder})
endforeach()
