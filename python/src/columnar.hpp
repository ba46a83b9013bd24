// Parquet and Feather support in the Python package.
#pragma once

/// Lets the library read and write Parquet and Feather through pyarrow or Polars.
void install_columnar_codec();
