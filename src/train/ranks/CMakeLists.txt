target_sources(spiraltorch PRIVATE batch_sums.cpp distribution.cpp replica.cpp shares.cpp tables.cpp)
