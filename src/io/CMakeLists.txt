target_sources(spiraltorch
  PRIVATE archive.cpp archive_reader.cpp arrow.cpp arrow_stream.cpp arrow_values.cpp bytes.cpp characters.cpp
          columnar.cpp csv.cpp csv_quoting.cpp decimal.cpp delimiter.cpp elements.cpp encoding.cpp
          file_head.cpp flat_table.cpp formats.cpp json.cpp json_tokenizer.cpp line_table.cpp lines.cpp number.cpp
          number_cell.cpp spellings.cpp stored_text.cpp table.cpp table_head.cpp tar.cpp unpack.cpp workbook.cpp
          workbook_parts.cpp workbook_sheet.cpp xml.cpp zip.cpp)
add_subdirectory(graph)
