foreach(folder object_store archive jobs main)
  add_subdirectory(${folder})
endforeach()
