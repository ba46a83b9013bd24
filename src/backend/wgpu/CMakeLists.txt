target_sources(spiraltorch PRIVATE
  adapters.cpp
  api.cpp
  device.cpp
  feeder.cpp
  health.cpp
  stream.cpp
  stream_reads.cpp
  wgpu.cpp)
if(WIN32)
  target_sources(spiraltorch PRIVATE windows.cpp)
else()
  target_sources(spiraltorch PRIVATE no_desktop.cpp survive.cpp)
endif()
target_include_directories(spiraltorch SYSTEM PRIVATE ${SPIRALTORCH_WEBGPU_INCLUDE})
