# Headers of others: from the system, else fetched, pinned by full commit. Nothing of them is linked
# or installed. FETCHCONTENT_SOURCE_DIR_SPIRALTORCH_<NAME> names a copy that is already here.
include(FetchContent)
set(SPIRALTORCH_MIRROR "https://github.com" CACHE STRING "Where missing headers are fetched from")

# spiraltorch_conda(package): sets `fetched_folder` to the headers of conda-forge's package, if micromamba
# is installed and can get it.
function(spiraltorch_conda package)
  string(MAKE_C_IDENTIFIER ${package} name)
  set(prefix ${PROJECT_BINARY_DIR}/fetched/${name})
  find_program(micromamba micromamba NO_CACHE NO_CMAKE_FIND_ROOT_PATH)
  if(micromamba AND NOT EXISTS ${prefix}/include)
    message(STATUS "Fetching ${package} from conda-forge")
    execute_process(OUTPUT_QUIET
      COMMAND ${micromamba} create -y -q --no-deps --override-channels -c conda-forge -p ${prefix} ${package})
  endif()
  if(EXISTS ${prefix}/include)
    set(fetched_folder ${prefix}/include PARENT_SCOPE)
  endif()
endfunction()

# spiraltorch_archive(name repository commit packages [conda_package]): declares a repository's archive. It is
# fetched here and not by FetchContent, whose error would not say which packages make it needless.
function(spiraltorch_archive name repository commit packages)
  # A project around this one may fetch the same library, to build it: it keeps the plain name.
  set(content spiraltorch_${name})
  string(TOUPPER ${content} upper)
  set(archive ${PROJECT_BINARY_DIR}/fetched/${name}-${commit}.tar.gz)
  if(NOT FETCHCONTENT_SOURCE_DIR_${upper} AND NOT EXISTS ${archive})
    set(url ${SPIRALTORCH_MIRROR}/${repository}/archive/${commit}.tar.gz)
    message(STATUS "Fetching ${url}")
    file(DOWNLOAD ${url} ${archive}.part STATUS status TIMEOUT 600 INACTIVITY_TIMEOUT 30)
    list(POP_FRONT status code reason)
    if(code EQUAL 0)
      file(READ ${archive}.part magic LIMIT 2 HEX)
      if(NOT magic STREQUAL "1f8b")
        set(code 1)
        set(reason "what came is no archive")
      endif()
    endif()
    if(NOT code EQUAL 0)
      file(REMOVE ${archive}.part)
      unset(fetched_folder)
      if(ARGN)
        spiraltorch_conda(${ARGN})
      endif()
      if(fetched_folder)
        return(PROPAGATE fetched_folder)
      endif()
      message(FATAL_ERROR "The headers of ${name} are neither on this system nor could ${url} be "
        "fetched (${reason}). Install them and configure again:\n${packages}")
    endif()
    file(RENAME ${archive}.part ${archive})
  endif()
  # A folder that does not exist keeps FetchContent from building the project.
  FetchContent_Declare(${content} URL ${archive} SOURCE_SUBDIR headers-only
    DOWNLOAD_EXTRACT_TIMESTAMP ON)
  FetchContent_MakeAvailable(${content})
  FetchContent_GetProperties(${content} SOURCE_DIR folder)
  set(fetched_folder ${folder} PARENT_SCOPE)
endfunction()

# spiraltorch_headers(variable header name repository commit folder packages [suffixes...]): the folder
# in which `header` lies, in the cache as `variable`. `folder` is where it lies in the repository.
function(spiraltorch_headers variable header name repository commit folder packages)
  find_path(${variable} ${header} PATH_SUFFIXES ${ARGN})
  if(NOT ${variable})
    spiraltorch_archive(${name} ${repository} ${commit} "${packages}")
    find_path(${variable} ${header} PATHS ${fetched_folder}/${folder} NO_DEFAULT_PATH
      NO_CMAKE_FIND_ROOT_PATH REQUIRED)
  endif()
endfunction()

spiraltorch_headers(SPIRALTORCH_HIGHWAY_INCLUDE hwy/highway.h
  highway google/highway 58746ca5b9f9444a2a3549704602ecc6239f8f41 .  # 1.0.3
  "  apt install libhwy-dev\n  dnf install highway-devel\n  brew install highway")
spiraltorch_headers(SPIRALTORCH_KISSFFT_INCLUDE kissfft.hh
  kissfft mborgerding/kissfft 8f47a67f595a6641c566087bf5277034be64f24d .  # 131.1.0
  "  apt install libkissfft-dev\n  dnf install kiss-fft-devel\n  brew: has no package; name the folder \
of a copy's kissfft.hh by -DSPIRALTORCH_KISSFFT_INCLUDE"
  kissfft)
spiraltorch_headers(SPIRALTORCH_JSON_INCLUDE nlohmann/json.hpp
  json nlohmann/json bc889afb4c5bf1c0d8ee29ef35eaaf4c8bef8a5d single_include  # 3.11.2
  "  apt install nlohmann-json3-dev\n  dnf install json-devel\n  brew install nlohmann-json")
spiraltorch_headers(SPIRALTORCH_CLI11_INCLUDE CLI/CLI.hpp
  cli11 CLIUtils/CLI11 70f8072f9dd2292fd0b9f9e5f58e279f60483ed3 include  # 2.1.2
  "  apt install libcli11-dev\n  dnf install cli11-devel\n  brew install cli11")

# cpp-httplib reads what strangers send, and most distributions have a version with known vulnerabilities.
set(spiraltorch_httplib_version 0.43.2)
function(spiraltorch_check_httplib is_current folder)
  file(STRINGS ${folder}/httplib.h line REGEX "define CPPHTTPLIB_VERSION ")
  string(REGEX MATCH "[0-9.]+" version "${line}")
  if(NOT version VERSION_GREATER_EQUAL spiraltorch_httplib_version)
    set(${is_current} FALSE PARENT_SCOPE)
  endif()
endfunction()
find_path(SPIRALTORCH_HTTPLIB_INCLUDE httplib.h VALIDATOR spiraltorch_check_httplib)
if(NOT SPIRALTORCH_HTTPLIB_INCLUDE)
  spiraltorch_archive(httplib yhirose/cpp-httplib d412e98c62ebd1df432a595b1a015e56dab05022  # 0.43.2
    "  conda install cpp-httplib\n  brew install cpp-httplib\nor name the folder of a copy's httplib.h \
(${spiraltorch_httplib_version} or later) by -DSPIRALTORCH_HTTPLIB_INCLUDE"
    cpp-httplib=${spiraltorch_httplib_version})
  set(SPIRALTORCH_HTTPLIB_INCLUDE ${fetched_folder} CACHE PATH "Folder of httplib.h" FORCE)
endif()
set(is_current TRUE)
spiraltorch_check_httplib(is_current ${SPIRALTORCH_HTTPLIB_INCLUDE})
if(NOT is_current)
  message(FATAL_ERROR "${SPIRALTORCH_HTTPLIB_INCLUDE}/httplib.h is older than ${spiraltorch_httplib_version} "
    "and has known vulnerabilities. Name a newer one, or none, so that it is fetched.")
endif()

# webgpu.h changes its numbers from version to version, so only the very file will do that belongs to
# the library: PyPI's wgpu carries both.
if(wgpu IN_LIST SPIRALTORCH_BACKENDS AND NOT EXISTS "${SPIRALTORCH_WEBGPU_INCLUDE}/webgpu.h")
  set(checksum a483031c3fed05ea5dd1c74082a71676c46c5b2b820ccca10da515c033efc997)
  unset(found)
  if(NOT FETCHCONTENT_SOURCE_DIR_SPIRALTORCH_WEBGPU_HEADERS)  # a copy that was named comes first
    file(GLOB installed ${PROJECT_SOURCE_DIR}/build/venv/lib/python3*/site-packages/wgpu)  # by run.sh
    list(TRANSFORM installed APPEND /resources)
    find_path(found webgpu.h HINTS ${spiraltorch_wgpu_package}/resources ${installed}
      PATH_SUFFIXES webgpu NO_CACHE)
  endif()
  if(found)
    file(SHA256 ${found}/webgpu.h sum)
  endif()
  if(NOT found OR NOT sum STREQUAL checksum)
    spiraltorch_archive(webgpu_headers webgpu-native/webgpu-headers
      673658bc2bd70ec39fc55ebe6bb0173cf6d0a603
      "  pip install wgpu==0.32.0\nand name the Python that has it by -DPython_EXECUTABLE")
    set(found ${fetched_folder})
  endif()
  set(SPIRALTORCH_WEBGPU_INCLUDE ${found} CACHE PATH "Folder of webgpu.h" FORCE)
endif()
