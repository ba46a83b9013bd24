target_sources(spiraltorch PRIVATE buckets.cpp distribution.cpp replica.cpp shares.cpp)
