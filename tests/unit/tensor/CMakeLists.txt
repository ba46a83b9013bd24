spiraltorch_test(unit_tensor unit SOURCES 
  "autograd.cpp exchange.cpp handles.cpp index_tensor.cpp repr.cpp row_gradient.cpp tensor.cpp"
  "complex_tensor.cpp gradient_parts.cpp")
