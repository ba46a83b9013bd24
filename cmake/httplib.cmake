# cpp-httplib, the header of the HTTP server. Sets `spiraltorch_has_server`.
set(SPIRALTORCH_SERVER AUTO CACHE STRING "Build the HTTP server: ON, OFF, or AUTO if cpp-httplib can be had")
set_property(CACHE SPIRALTORCH_SERVER PROPERTY STRINGS AUTO ON OFF)
option(SPIRALTORCH_USE_MICROMAMBA "Run micromamba to get cpp-httplib if neither the system nor GitHub has it" OFF)

# Older versions have known vulnerabilities. Newer ones may change httplib::detail, which the server uses.
set(spiraltorch_httplib_oldest 0.43.2)
set(spiraltorch_httplib_newest 0.73.0)
set(spiraltorch_httplib_commit ed77289bd395e72632b1b6870521cce2a590ad41)  # of the newest

function(spiraltorch_check_httplib is_tested folder)
  set(line "")
  if(EXISTS ${folder}/httplib.h)
    file(STRINGS ${folder}/httplib.h line REGEX "define CPPHTTPLIB_VERSION ")
  endif()
  string(REGEX MATCH "[0-9.]+" version "${line}")
  if(NOT version VERSION_GREATER_EQUAL spiraltorch_httplib_oldest OR
     version VERSION_GREATER spiraltorch_httplib_newest)
    set(${is_tested} FALSE PARENT_SCOPE)
  endif()
endfunction()

# Sets `fetched_folder` to conda-forge's header, if micromamba is installed and can get it.
function(spiraltorch_httplib_from_conda)
  set(prefix ${PROJECT_BINARY_DIR}/fetched/httplib-conda)
  find_program(micromamba micromamba NO_CACHE NO_CMAKE_FIND_ROOT_PATH)
  if(micromamba AND NOT EXISTS ${prefix}/include/httplib.h)
    message(STATUS "Fetching cpp-httplib from conda-forge")
    execute_process(OUTPUT_QUIET ERROR_QUIET TIMEOUT 300
      COMMAND ${micromamba} create -y -q --no-deps --override-channels -c conda-forge -p ${prefix}
              "cpp-httplib>=${spiraltorch_httplib_oldest},<=${spiraltorch_httplib_newest}")
  endif()
  if(EXISTS ${prefix}/include/httplib.h)
    set(fetched_folder ${prefix}/include PARENT_SCOPE)
  endif()
endfunction()

function(spiraltorch_find_httplib)
  set(range "${spiraltorch_httplib_oldest} to ${spiraltorch_httplib_newest}")
  find_path(SPIRALTORCH_HTTPLIB_INCLUDE httplib.h VALIDATOR spiraltorch_check_httplib)
  if(NOT SPIRALTORCH_HTTPLIB_INCLUDE)
    spiraltorch_try_archive(httplib yhirose/cpp-httplib ${spiraltorch_httplib_commit})
    if(NOT fetched_folder AND SPIRALTORCH_USE_MICROMAMBA)
      spiraltorch_httplib_from_conda()
    endif()
    if(NOT fetched_folder)
      set(remedy "cpp-httplib ${range} is not on this system, and ${fetch_error}. To get the server, name \
the folder of a copy's httplib.h by -DSPIRALTORCH_HTTPLIB_INCLUDE, or install micromamba and let the build run it \
by -DSPIRALTORCH_USE_MICROMAMBA=ON. Then build again.")
      if(NOT SPIRALTORCH_SERVER STREQUAL "AUTO")
        message(FATAL_ERROR "SPIRALTORCH_SERVER is ${SPIRALTORCH_SERVER}, but ${remedy}")
      endif()
      message(NOTICE "SpiralTorch is built without its HTTP server (`spiraltorch serve`): ${remedy}")
      return()
    endif()
    set(SPIRALTORCH_HTTPLIB_INCLUDE ${fetched_folder} CACHE PATH "Folder of httplib.h" FORCE)
  endif()
  set(is_tested TRUE)
  spiraltorch_check_httplib(is_tested ${SPIRALTORCH_HTTPLIB_INCLUDE})
  if(NOT is_tested)
    message(FATAL_ERROR "${SPIRALTORCH_HTTPLIB_INCLUDE} has no httplib.h of version ${range}. Older ones have "
      "known vulnerabilities, and newer ones are not tested. Name another folder by "
      "-DSPIRALTORCH_HTTPLIB_INCLUDE, or unset it by -USPIRALTORCH_HTTPLIB_INCLUDE.")
  endif()
  set(spiraltorch_has_server TRUE PARENT_SCOPE)
endfunction()

set(spiraltorch_has_server FALSE)
if(SPIRALTORCH_SERVER AND SPIRALTORCH_TOOLKIT)
  spiraltorch_find_httplib()
elseif(SPIRALTORCH_SERVER AND NOT SPIRALTORCH_SERVER STREQUAL "AUTO")
  message(FATAL_ERROR "The server is a part of the taxonomy toolkit. Set SPIRALTORCH_TOOLKIT=ON or "
    "SPIRALTORCH_SERVER=OFF.")
endif()
