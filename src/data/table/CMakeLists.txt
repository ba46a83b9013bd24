target_sources(spiraltorch
  PRIVATE batch.cpp cell_format.cpp column_profile.cpp columns.cpp date_cell.cpp encoder.cpp encoding_json.cpp
          fit_encoding.cpp packed.cpp rows.cpp source.cpp summary.cpp table.cpp table_encoding.cpp
          warnings.cpp field_conversion.cpp copies.cpp reencoding.cpp times.cpp
          far_dates.cpp year_window.cpp)
