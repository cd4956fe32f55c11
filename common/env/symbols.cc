// dladdr() takes the loader's lock and knows only exported functions, so this reads the symbol
// tables of the ELF files itself.
#include "common/env/symbols.h"

#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <span>

namespace borealis::env {
namespace {

struct LoadedFile {
  const char* path = nullptr;  // the loader's; empty for the program
  uintptr_t base = 0;
  uintptr_t begin = UINTPTR_MAX;
  uintptr_t end = 0;
  std::string_view content = {};  // mapped at first use
};

std::array<LoadedFile, 256> loaded_files;
size_t loaded_file_count = 0;

std::string_view MapWholeFile(const char* path) {
  const int file = open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return {};
  const auto size = static_cast<size_t>(lseek(file, 0, SEEK_END));
  const void* const memory = mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file, 0);
  close(file);
  if (memory == MAP_FAILED) return {};
  return {static_cast<const char*>(memory), size};
}

// Returns no records unless all of them lie within the file.
template <typename T>
std::span<const T> ElfRecords(std::string_view file, size_t offset, size_t bytes) {
  if (offset > file.size() || bytes > file.size() - offset) return {};
  return {reinterpret_cast<const T*>(file.data() + offset), bytes / sizeof(T)};
}

std::string_view FunctionAt(std::string_view file, uintptr_t offset) {
  const auto header = ElfRecords<Elf64_Ehdr>(file, 0, sizeof(Elf64_Ehdr));
  if (header.empty()) return {};
  const auto sections =
      ElfRecords<Elf64_Shdr>(file, header[0].e_shoff, header[0].e_shnum * sizeof(Elf64_Shdr));
  for (const Elf64_Shdr& table : sections) {
    if (table.sh_type != SHT_SYMTAB && table.sh_type != SHT_DYNSYM) continue;
    if (table.sh_link >= sections.size()) continue;
    const Elf64_Shdr& strings = sections[table.sh_link];
    const auto names = ElfRecords<char>(file, strings.sh_offset, strings.sh_size);
    for (const Elf64_Sym& symbol : ElfRecords<Elf64_Sym>(file, table.sh_offset, table.sh_size)) {
      // The end counts too: a call that never returns may be a function's last instruction.
      if (ELF64_ST_TYPE(symbol.st_info) != STT_FUNC || offset <= symbol.st_value ||
          offset > symbol.st_value + symbol.st_size || symbol.st_name >= names.size()) {
        continue;
      }
      const char* const name = &names[symbol.st_name];
      return {name, strnlen(name, names.size() - symbol.st_name)};
    }
  }
  return {};
}

}  // namespace

void NoteLoadedFiles() {
  const auto note = [](dl_phdr_info* info, size_t, void*) {
    if (loaded_file_count == loaded_files.size()) return 1;
    LoadedFile& file = loaded_files[loaded_file_count++];
    file = {info->dlpi_name, info->dlpi_addr};
    for (const auto& segment : std::span(info->dlpi_phdr, info->dlpi_phnum)) {
      if (segment.p_type != PT_LOAD) continue;
      file.begin = std::min<uintptr_t>(file.begin, file.base + segment.p_vaddr);
      file.end = std::max<uintptr_t>(file.end, file.base + segment.p_vaddr + segment.p_memsz);
    }
    return 0;
  };
  dl_iterate_phdr(note, nullptr);
}

CodeLocation LocateCode(uintptr_t address) {
  for (LoadedFile& file : std::span(loaded_files).first(loaded_file_count)) {
    if (address < file.begin || address >= file.end) continue;
    const bool is_program = file.path[0] == '\0';
    if (file.content.empty())
      file.content = MapWholeFile(is_program ? "/proc/self/exe" : file.path);
    const uintptr_t offset = address - file.base;
    return {is_program ? program_invocation_short_name : file.path, offset,
            FunctionAt(file.content, offset)};
  }
  return {{}, address, {}};
}

}  // namespace borealis::env
