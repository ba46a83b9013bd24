target_sources(spiraltorch
  PRIVATE archive.cpp arrow.cpp arrow_values.cpp bytes.cpp
          columnar.cpp csv.cpp decimal.cpp delimiter.cpp elements.cpp encoding.cpp
          flat_table.cpp formats.cpp formulas.cpp json.cpp json_tokenizer.cpp lines.cpp number.cpp
          number_cell.cpp spellings.cpp stored_text.cpp table.cpp table_head.cpp tar.cpp unpack.cpp
          workbook.cpp workbook_parts.cpp workbook_sheet.cpp xml.cpp zip.cpp)
add_subdirectory(graph)
