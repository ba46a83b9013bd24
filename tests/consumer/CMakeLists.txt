# Strangers' projects upon this build, in its own folder and installed into a scratch one.
# tools/check_compilers.sh has those that build the library along.
set(scratch ${PROJECT_BINARY_DIR}/scratch)
add_test(NAME consumer.install COMMAND ${CMAKE_COMMAND} --install ${PROJECT_BINARY_DIR} --prefix ${scratch})
set_tests_properties(consumer.install PROPERTIES FIXTURES_SETUP installed LABELS consumer)
if(SPIRALTORCH_INSTALL)
  add_test(NAME consumer.packages
    COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/check.sh ${PROJECT_BINARY_DIR} ${scratch} ${CMAKE_CXX_COMPILER})
  set_tests_properties(consumer.packages PROPERTIES FIXTURES_REQUIRED installed LABELS consumer TIMEOUT 300)
endif()
if(SPIRALTORCH_INSTALL AND SPIRALTORCH_TOOLKIT)
  # The installed program, run from a folder that isn't ours.
  add_test(NAME consumer.command COMMAND ${scratch}/${CMAKE_INSTALL_BINDIR}/spiraltorch
    view ${PROJECT_SOURCE_DIR}/data/wordnet_mammals.tsv --out ${scratch}/mammals.html
    WORKING_DIRECTORY /)
  set_tests_properties(consumer.command PROPERTIES FIXTURES_REQUIRED installed LABELS consumer
    PASS_REGULAR_EXPRESSION "1182 nodes, 1182 edges: ")
endif()
