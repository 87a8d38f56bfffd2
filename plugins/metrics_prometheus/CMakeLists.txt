if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(metrics_prometheus LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED)
endif()

find_package(prometheus-cpp REQUIRED COMPONENTS core)
find_package(Boost 1.81 REQUIRED)

grey_add_plugin(metrics_prometheus ENTRY plugin.cc
  SOURCES exporter.cc hub_collectable.cc label_text.cc process_figures.cc text_maker.cc visitor.cc
  LIBRARIES prometheus-cpp::core Boost::headers)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_add_test(metrics_prometheus_test
  SOURCES exporter_test.cc hub_collectable_test.cc label_text_test.cc process_figures_test.cc
          text_maker_test.cc visitor_test.cc
  LIBRARIES metrics_prometheus_objects grey::testkit grey::testkit_sim)
