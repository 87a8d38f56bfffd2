if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 3.25)
  project(api_http LANGUAGES CXX)
  find_package(GreyDistributed REQUIRED COMPONENTS common)
endif()

find_package(Boost 1.81 REQUIRED COMPONENTS json url)
grey_add_plugin(api_http ENTRY plugin.cc
  SOURCES admin_routes.cc backup_exchange.cc batch_exchange.cc body_reader.cc call.cc
          connection_identity.cc connection_reserve.cc count_exchange.cc cursor.cc key_routes.cc route_table.cc
          document_exchange.cc exchange.cc head_reader.cc
          http_api.cc json_body.cc json_text.cc kv_exchange.cc latency_window.cc pipeline.cc plain_request.cc preconditions.cc
          prefix_delete_exchange.cc range_parameters.cc range_walk.cc
          range_exchange.cc request_metrics.cc request_parser.cc response.cc routes.cc session.cc
          target.cc txn_exchange.cc web_page.cc
          lease_id.cc lease_routes.cc leased_put.cc
          watch_lines.cc watch_memory.cc watch_route.cc watch_stream.cc
          console_route.cc member_hosts.cc
          openapi_document.cc openapi_route.cc
  LIBRARIES Boost::headers Boost::json Boost::url grey::common)
include(embed.cmake)
include(console.cmake)
include(openapi.cmake)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_add_test(api_http_test
  SOURCES backup_exchange_test.cc batch_exchange_test.cc http_api_test.cc latency_window_test.cc preconditions_test.cc
          range_walk_test.cc
          request_metrics_test.cc request_parser_test.cc routes_test.cc session_overload_test.cc session_test.cc target_test.cc
          console_route_test.cc txn_exchange_test.cc web_page_test.cc lease_routes_test.cc watch_route_test.cc
          watch_stream_test.cc
          json_text_test.cc openapi_document_test.cc
  LIBRARIES api_http_objects grey::testkit)
