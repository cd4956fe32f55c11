// Names the file and the function that an address of code belongs to, for crash.cc.
#pragma once

#include <cstdint>
#include <string_view>

namespace borealis::env {

// The views stay valid for the life of the process.
struct CodeLocation {
  std::string_view file;      // empty if the address is in none that was noted
  uintptr_t offset = 0;       // as addr2line takes it; without a file, the address itself
  std::string_view function;  // mangled; empty if the file has no symbol for it
};

// Notes the program and the libraries that are loaded now. Call it once.
void NoteLoadedFiles();

// May be called in a signal handler, but by one thread only.
CodeLocation LocateCode(uintptr_t address);

}  // namespace borealis::env
