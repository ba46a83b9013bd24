spiraltorch_test(unit_classify unit SOURCES "classifier.cpp parts.cpp")
