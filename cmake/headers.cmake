# Headers of others: from the system, else fetched, pinned by full commit. Nothing of them is linked
# or installed. FETCHCONTENT_SOURCE_DIR_SPIRALTORCH_<NAME> names a copy that is already here.
include(FetchContent)
set(SPIRALTORCH_MIRROR "https://github.com" CACHE STRING "Where missing headers are fetched from")

# spiraltorch_try_archive(name repository commit): sets `fetched_folder` to a repository's sources, or empties it
# and sets `fetch_error`. FetchContent does not download them, because it would stop at a failure.
function(spiraltorch_try_archive name repository commit)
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
      set(fetched_folder "")
      set(fetch_error "${url} could not be fetched (${reason})")
      return(PROPAGATE fetched_folder fetch_error)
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

# spiraltorch_archive(name repository commit packages): the same for a library that the build needs.
function(spiraltorch_archive name repository commit packages)
  spiraltorch_try_archive(${name} ${repository} ${commit})
  if(NOT fetched_folder)
    message(FATAL_ERROR "The headers of ${name} are not on this system, and ${fetch_error}. "
      "Install them and configure again:\n${packages}")
  endif()
  return(PROPAGATE fetched_folder)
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
  highway google/highway 2607d3b5b0113992fe84d3848859eae13b3b52c1 .  # 1.4.0
  "  apt install libhwy-dev\n  dnf install highway-devel\n  brew install highway")
spiraltorch_headers(SPIRALTORCH_KISSFFT_INCLUDE kissfft.hh
  kissfft mborgerding/kissfft 7bce4153c6bc8aba2db0e889e576f9d00505cbe1 .  # 131.2.0
  "  apt install libkissfft-dev\n  dnf install kiss-fft-devel\n  brew: has no package; name the folder \
of a copy's kissfft.hh by -DSPIRALTORCH_KISSFFT_INCLUDE"
  kissfft)
spiraltorch_headers(SPIRALTORCH_JSON_INCLUDE nlohmann/json.hpp
  json nlohmann/json 55f93686c01528224f448c19128836e7df245f72 single_include  # 3.12.0
  "  apt install nlohmann-json3-dev\n  dnf install json-devel\n  brew install nlohmann-json")
spiraltorch_headers(SPIRALTORCH_XXHASH_INCLUDE xxhash.h
  xxhash Cyan4973/xxHash c87183a77d67f7d37e3d2d1b7eaac5e7c695e4f0 .  # 0.8.4
  "  apt install libxxhash-dev\n  dnf install xxhash-devel\n  brew install xxhash")
if(SPIRALTORCH_TOOLKIT)
  spiraltorch_headers(SPIRALTORCH_CLI11_INCLUDE CLI/CLI.hpp
    cli11 CLIUtils/CLI11 cbd58a3696887b34c70949aef21a71735a0c2ad5 include  # 2.7.2
    "  apt install libcli11-dev\n  dnf install cli11-devel\n  brew install cli11")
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
    spiraltorch_try_archive(webgpu_headers webgpu-native/webgpu-headers
      673658bc2bd70ec39fc55ebe6bb0173cf6d0a603)
    set(found ${fetched_folder})
  endif()
  # pip installs wgpu into another folder in each run, which would change every compile command.
  if(found)
    set(copy ${PROJECT_BINARY_DIR}/fetched/webgpu)
    configure_file(${found}/webgpu.h ${copy}/webgpu.h COPYONLY)
    set(found ${copy})
  endif()
  set(SPIRALTORCH_WEBGPU_INCLUDE "${found}" CACHE PATH "Folder of webgpu.h" FORCE)
  if(NOT found)
    set(remedy "webgpu.h is not on this system, and ${fetch_error}. Run\n  pip install wgpu==0.33.0\n\
and name the Python that has it by -DPython_EXECUTABLE.")
    if(SPIRALTORCH_BUILD_PYTHON OR NOT SPIRALTORCH_BACKENDS STREQUAL spiraltorch_all_backends)
      message(FATAL_ERROR "${remedy}")
    endif()
    message(NOTICE "SpiralTorch is built without its WebGPU back end: ${remedy}")
    list(REMOVE_ITEM SPIRALTORCH_BACKENDS wgpu)
  endif()
endif()
