target_sources(spiraltorch PRIVATE engine.cpp plan.cpp training.cpp)
spiraltorch_kernels(tiles kernels.cpp)
