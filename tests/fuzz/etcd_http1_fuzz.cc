// HTTP/1.1 on the etcd port, from the bytes of a connection to its responses.
#include "testing/clients.h"
#include "testing/fuzz_script.h"

namespace grey::etcd {
namespace {

// For the steps from 4 on, so that made-up inputs get as far as requests do.
constexpr const char* kHttp1Words[] = {
    "\r\n",
    "POST /v3/watch HTTP/1.1\r\nTransfer-Encoding: chunked\r\n",
    "2\r\n{}\r\n",
    "0\r\n\r\n",
    "GET /health HTTP/1.1\r\n",
    "GET /version HTTP/1.0\r\n",
    "POST /v3/kv/put HTTP/1.1\r\n",
    "Content-Length: ",
    "Expect: 100-continue\r\n",
    "Connection: close\r\n",
    "Authorization: Bearer a\r\n",
    "Grpc-Metadata-Hasleader: true\r\n",
};

std::string http1_words(uint8_t step, FuzzScript* script) {
  if (step >= 4) return kHttp1Words[step - 4];
  const FuzzedCall& call = script->call();
  if (step == 1) return Http1Client::request(call.path, call.json);
  if (step == 2) return Http1Client::request(call.path, script->bytes());
  return Http1Client::request(call.path, std::string(call.json) + script->call().json);
}

}  // namespace
}  // namespace grey::etcd

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  grey::etcd::FuzzScript script(data, size);
  script.run("", [&script](uint8_t step) { return grey::etcd::http1_words(step, &script); });
  return 0;
}
