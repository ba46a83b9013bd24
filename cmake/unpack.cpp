// Whether the archives that compression.cmake lists fit into a shared library.
#include <expat.h>
#include <lzma.h>
#include <utf8proc.h>
#include <yaml.h>
#include <zlib.h>
#include <zstd.h>

extern "C" int unpack() {
  z_stream gzip{};
  lzma_stream xz = LZMA_STREAM_INIT;
  ZSTD_inBuffer in{};
  ZSTD_outBuffer out{};
  yaml_parser_t yaml{};
  return yaml_parser_initialize(&yaml) + yaml_parser_parse(&yaml, nullptr) +
         inflateInit2(&gzip, 31) + inflate(&gzip, Z_NO_FLUSH) + inflateReset(&gzip) +
         static_cast<int>(lzma_stream_decoder(&xz, 1, LZMA_CONCATENATED)) + utf8proc_tolower(0) +
         static_cast<int>(lzma_code(&xz, LZMA_RUN)) +
         static_cast<int>(XML_Parse(XML_ParserCreateNS(nullptr, ' '), "", 0, 1)) +
         static_cast<int>(ZSTD_decompressStream(ZSTD_createDStream(), &out, &in));
}
