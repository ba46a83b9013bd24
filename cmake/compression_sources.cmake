# The libraries of compression.cmake, built from their sources.
enable_language(C)
set(packages "  apt install zlib1g-dev libzstd-dev liblzma-dev libexpat1-dev libyaml-dev libutf8proc-dev\n\
  brew install zlib zstd xz expat libyaml utf8proc")
set(sources "")
set(SPIRALTORCH_UNPACK_INCLUDES "")

spiraltorch_archive(zlib madler/zlib 99623ef7097352da7993ba614161fd6a311e046e "${packages}")  # 1.4
foreach(name IN ITEMS adler32 crc32 inffast inflate inftrees zutil)
  list(APPEND sources ${fetched_folder}/${name}.c)
endforeach()
list(APPEND SPIRALTORCH_UNPACK_INCLUDES ${fetched_folder})

spiraltorch_archive(zstd facebook/zstd f8745da6ff1ad1e7bab384bd1f9d742439278e99 "${packages}")  # 1.5.7
file(GLOB found ${fetched_folder}/lib/common/*.c ${fetched_folder}/lib/decompress/*.c)
list(APPEND sources ${found})
list(APPEND SPIRALTORCH_UNPACK_INCLUDES ${fetched_folder}/lib)

spiraltorch_archive(xz tukaani-project/xz 4ff438ec456af147cd881dc2e168c7d555ef5b51 "${packages}")  # 5.8.5
set(lzma ${fetched_folder}/src/liblzma)
file(GLOB found ${lzma}/check/*.c ${lzma}/*/*_decoder.c ${lzma}/*/*_common.c ${lzma}/simple/*.c)
list(FILTER found EXCLUDE REGEX "(_small|_tablegen|_gen|_encoder|/(alone|auto|lzip|microlzma)_decoder\
|_buffer_decoder|file_info|index_decoder|_mt)\\.c$")
foreach(name IN ITEMS block_util common index_hash vli_size)
  list(APPEND found ${lzma}/common/${name}.c)
endforeach()
list(APPEND sources ${found})
list(APPEND SPIRALTORCH_UNPACK_INCLUDES ${lzma}/api)

spiraltorch_archive(expat libexpat/libexpat bbdb35e85b68284cb20ad8876c56e9b80175babb "${packages}")  # 2.11.0
set(expat ${fetched_folder}/expat/lib)
set(random dev_urandom)
if(WIN32)
  set(random rand_s)
endif()
foreach(name IN ITEMS xcs xmlparse xmlrole xmltok random_${random})
  list(APPEND sources ${expat}/${name}.c)
endforeach()
list(APPEND SPIRALTORCH_UNPACK_INCLUDES ${expat})
# expat wants its settings in a file of that name.
set(expat_settings ${PROJECT_BINARY_DIR}/fetched/expat_settings)
set(order 1234)
if(CMAKE_C_BYTE_ORDER STREQUAL "BIG_ENDIAN")
  set(order 4321)
endif()
if(NOT WIN32)
  set(has_urandom "#define XML_DEV_URANDOM 1")
endif()
file(CONFIGURE OUTPUT ${expat_settings}/expat_config.h CONTENT
"#define BYTEORDER ${order}
#define HAVE_FCNTL_H 1
#define HAVE_UNISTD_H 1
#define XML_CONTEXT_BYTES 1024
${has_urandom}
#define XML_DTD 1
#define XML_GE 1
#define XML_NS 1
")

spiraltorch_archive(yaml yaml/libyaml 1ebd83d894d4fc476a23977e85a2164c28aadf6b "${packages}")  # 0.2.7
foreach(name IN ITEMS api parser reader scanner)
  list(APPEND sources ${fetched_folder}/src/${name}.c)
endforeach()
list(APPEND SPIRALTORCH_UNPACK_INCLUDES ${fetched_folder}/include)

spiraltorch_archive(utf8proc JuliaStrings/utf8proc 79cdd5ab40c79afa559f689ffc13b76812dee1ac "${packages}")  # 2.12.0
list(APPEND sources ${fetched_folder}/utf8proc.c)
list(APPEND SPIRALTORCH_UNPACK_INCLUDES ${fetched_folder})

add_library(spiraltorch_unpack OBJECT ${sources})
set_target_properties(spiraltorch_unpack PROPERTIES
  POSITION_INDEPENDENT_CODE ON C_VISIBILITY_PRESET hidden C_STANDARD 11
  COMPILE_WARNING_AS_ERROR OFF DISABLE_PRECOMPILE_HEADERS ON)
target_compile_options(spiraltorch_unpack PRIVATE -w)
target_compile_definitions(spiraltorch_unpack PRIVATE
  ZSTD_DISABLE_ASM=1 ZSTD_LEGACY_SUPPORT=0 ZSTDLIB_VISIBLE= ZSTDERRORLIB_VISIBLE=
  HAVE_STDBOOL_H HAVE__BOOL HAVE_STDINT_H HAVE_INTTYPES_H
  HAVE_CHECK_CRC32 HAVE_CHECK_CRC64 HAVE_CHECK_SHA256 HAVE_DECODERS
  UTF8PROC_STATIC YAML_DECLARE_STATIC YAML_VERSION_MAJOR=0 YAML_VERSION_MINOR=2 YAML_VERSION_PATCH=7 YAML_VERSION_STRING="0.2.7")
foreach(filter IN ITEMS LZMA1 LZMA2 DELTA X86 ARM ARMTHUMB ARM64 POWERPC IA64 SPARC RISCV)
  target_compile_definitions(spiraltorch_unpack PRIVATE HAVE_DECODER_${filter})
endforeach()
foreach(folder IN ITEMS common check lz rangecoder lzma delta simple)
  target_include_directories(spiraltorch_unpack PRIVATE ${lzma}/${folder})
endforeach()
target_include_directories(spiraltorch_unpack PRIVATE ${lzma}/../common ${expat_settings}
  ${SPIRALTORCH_UNPACK_INCLUDES})
# Without these Windows looks for the functions in libraries of their own.
target_compile_definitions(spiraltorch PRIVATE LZMA_API_STATIC UTF8PROC_STATIC XML_STATIC YAML_DECLARE_STATIC)
target_sources(spiraltorch PRIVATE $<TARGET_OBJECTS:spiraltorch_unpack>)
