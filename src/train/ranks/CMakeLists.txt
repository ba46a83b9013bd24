target_sources(spiraltorch PRIVATE distribution.cpp replica.cpp shares.cpp tables.cpp)
