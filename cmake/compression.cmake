# zlib, zstd and liblzma, which unpack files, expat and libyaml, which read XML and YAML, and utf8proc: the static
# archives of the system, else their sources, fetched as headers.cmake does. Either way the library needs none of them at run
# time, and programs that link it statically get what it uses along with it. Alone an archive that depends on its address,
# as Debian 13's of expat does, gives way to the system's shared library.
set(spiraltorch_archives "")
set(SPIRALTORCH_UNPACK_INCLUDES "")
foreach(pair IN ITEMS "Z zlib.h" "ZSTD zstd.h" "LZMA lzma.h" "EXPAT expat.h" "YAML yaml.h"
    "UTF8PROC utf8proc.h")
  separate_arguments(pair)
  list(POP_FRONT pair name header)
  string(TOLOWER ${name} library)
  find_library(SPIRALTORCH_${name}_ARCHIVE lib${library}.a)
  find_path(SPIRALTORCH_${name}_INCLUDE ${header})
  list(APPEND spiraltorch_archives ${SPIRALTORCH_${name}_ARCHIVE})
  list(APPEND SPIRALTORCH_UNPACK_INCLUDES ${SPIRALTORCH_${name}_INCLUDE})
endforeach()
list(REMOVE_DUPLICATES SPIRALTORCH_UNPACK_INCLUDES)

# Whether such libraries fit into a shared library, such as Python's module.
macro(spiraltorch_try_archives variable)
  try_compile(${variable} SOURCES ${PROJECT_SOURCE_DIR}/cmake/unpack.cpp
    CMAKE_FLAGS "-DINCLUDE_DIRECTORIES=${SPIRALTORCH_UNPACK_INCLUDES}"
    COMPILE_DEFINITIONS -fPIC
    LINK_OPTIONS -shared LINKER:--exclude-libs,ALL LINKER:--no-undefined
    LINK_LIBRARIES ${ARGN})
endmacro()

set(spiraltorch_shared "")
if(NOT "${spiraltorch_archives};${SPIRALTORCH_UNPACK_INCLUDES}" MATCHES "NOTFOUND")
  spiraltorch_try_archives(SPIRALTORCH_ARCHIVES_FIT ${spiraltorch_archives})
  if(NOT SPIRALTORCH_ARCHIVES_FIT)
    set(fitting "")
    foreach(archive IN LISTS spiraltorch_archives)
      string(REGEX REPLACE "^.*/lib([a-z0-9]+)\\.a$" "\\1" library ${archive})
      set(others z zstd lzma expat yaml utf8proc)
      list(REMOVE_ITEM others ${library})
      spiraltorch_try_archives(fits ${archive} ${others})
      if(fits)
        list(APPEND fitting ${archive})
      else()
        list(APPEND spiraltorch_shared ${library})
      endif()
    endforeach()
    spiraltorch_try_archives(SPIRALTORCH_ARCHIVES_FIT ${fitting} ${spiraltorch_shared})
    if(SPIRALTORCH_ARCHIVES_FIT)
      message(STATUS "Linking the system's shared ${spiraltorch_shared}: its archive is not relocatable")
      set(spiraltorch_archives ${fitting})
    endif()
  endif()
endif()

if(SPIRALTORCH_ARCHIVES_FIT)
  include(GNUInstallDirs)
  foreach(archive IN LISTS spiraltorch_archives)
    cmake_path(GET archive FILENAME name)
    target_link_libraries(spiraltorch PRIVATE $<BUILD_INTERFACE:${archive}>
      $<INSTALL_INTERFACE:$<INSTALL_PREFIX>/${CMAKE_INSTALL_LIBDIR}/spiraltorch/${name}>)
  endforeach()
  target_link_libraries(spiraltorch PRIVATE ${spiraltorch_shared})
  # Their functions are nobody else's business, and so may be bound to their addresses.
  target_link_options(spiraltorch PUBLIC LINKER:--exclude-libs,libz.a:libzstd.a:liblzma.a:libexpat.a:libyaml.a:libutf8proc.a)
  if(SPIRALTORCH_INSTALL AND NOT BUILD_SHARED_LIBS)
    install(FILES ${spiraltorch_archives} DESTINATION ${CMAKE_INSTALL_LIBDIR}/spiraltorch)
  endif()
else()
  include(${PROJECT_SOURCE_DIR}/cmake/compression_sources.cmake)
endif()
target_include_directories(spiraltorch SYSTEM PRIVATE ${SPIRALTORCH_UNPACK_INCLUDES})
