find_package(OpenSSL REQUIRED)
grey_add_plugin(api_resp ENTRY plugin.cc
  SOURCES authentication.cc command.cc connection_commands.cc dialog.cc key_commands.cc key_walk.cc lifetime.cc lock_scripts.cc
          plan.cc plan_work.cc reply.cc request_parser.cc resp_api.cc server_commands.cc session.cc
          string_commands.cc words.cc
  LIBRARIES grey::common OpenSSL::Crypto)
grey_add_test(api_resp_test
  SOURCES command_test.cc request_parser_test.cc session_test.cc words_test.cc
  LIBRARIES api_resp_objects grey::testkit)
