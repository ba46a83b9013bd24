#include "system/mapped_file.hpp"

#include <io.h>
#include <windows.h>

#include "system/windows/parts.hpp"

namespace spiraltorch::system {

MappedFile::MappedFile(int file, std::size_t bytes) {
  const HANDLE map = ::CreateFileMappingW(handle_of(file), nullptr, PAGE_READONLY, 0, 0, nullptr);
  if (map == nullptr) return;
  data_ = static_cast<const char*>(::MapViewOfFile(map, FILE_MAP_READ, 0, 0, bytes));
  if (data_ != nullptr) size_ = bytes;
  (void)::CloseHandle(map);  // the view keeps the mapping alive
}

MappedFile::~MappedFile() {
  if (data_ != nullptr) (void)::UnmapViewOfFile(data_);
}

bool MappedFile::lets_replace() noexcept { return false; }

// Unlocking pages that are not locked takes them out of the process' working set.
void MappedFile::forget() const noexcept { (void)::VirtualUnlock(const_cast<char*>(data_), size_); }

}  // namespace spiraltorch::system
