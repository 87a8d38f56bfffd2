#include "transports.h"

#include "grey/glue/status.h"
#include "meeting.h"

namespace grey::testkit {
namespace {

constexpr char kPurpose[] = "peer";
constexpr uint64_t kPatienceS = 60;  // for what has to come
constexpr uint64_t kDialTimeoutMs = 3000;

std::string count_of(uint64_t bytes) {
  return std::to_string(bytes) + " bytes";
}

void expect_all(Stage& stage, StreamEnd& from, StreamEnd& to, const char* when) {
  if (stage.run_until([&] { return to.read() == from.written(); }, kPatienceS)) return;
  stage.notes().wrong(std::string(when) + ": " + count_of(from.written()) + " were written, but " +
                      count_of(to.read()) + " arrived");
}

void expect_closed(Stage& stage, StreamEnd& end, const char* when, bool orderly) {
  if (!stage.run_until([&] { return end.closed(); }, kPatienceS)) {
    stage.notes().wrong(std::string(when) + ": on_closed was not called");
  }
  if (orderly != (end.why_closed() == StatusCode::closed)) {
    stage.notes().wrong(std::string(when) + ": on_closed reported " +
                        status_name(end.why_closed()) +
                        (orderly ? " instead of closed" : " instead of an error"));
  }
}

}  // namespace

void check_streams(const Job& job) {
  Stage stage(job, 2, give_certificates);
  Door door(&stage, kPurpose);
  for (uint64_t round = 0; round < 30 * job.times; ++round) {
    stage.notes().progress(round, 30 * job.times);
    Pair pair(&stage, &door, kPurpose, round % 2);
    for (int i = 0; i < 60; ++i) {
      StreamEnd& end = stage.random().chance(50) ? pair.here() : pair.there();
      const uint64_t most = stage.random().chance(10) ? 300'000 : 2000;
      end.write(1 + stage.random().below(most), stage.random().chance(50));
      if (!end.writable()) stage.run_until([&] { return end.writable(); }, kPatienceS);
    }
    expect_all(stage, pair.there(), pair.here(), "data from the server side");
    // What is queued still goes.
    StreamEnd& first = round % 2 == 0 ? pair.here() : pair.there();
    StreamEnd& second = round % 2 == 0 ? pair.there() : pair.here();
    first.write(5000, true);
    first.close();
    expect_all(stage, first, second, "bytes written before close()");
    expect_closed(stage, second, "close() by the peer", true);
    expect_closed(stage, first, "local close()", true);
    if (first.write(1, false) != StatusCode::closed) {
      stage.notes().wrong("a write to a closed stream did not return closed");
    }
  }
}

void check_pressure(const Job& job) {
  constexpr uint64_t kPiece = 64 << 10;
  constexpr uint64_t kMost = 64 << 20;
  Stage stage(job, 2, give_certificates);
  Door door(&stage, kPurpose);
  Pair pair(&stage, &door, kPurpose);
  for (int round = 0; round < 3; ++round) {
    StreamEnd& writer = round % 2 == 0 ? pair.here() : pair.there();
    StreamEnd& reader = round % 2 == 0 ? pair.there() : pair.here();
    reader.pause();
    const uint64_t before = writer.written();
    while (writer.write(kPiece, true) == StatusCode::ok) {
      stage.run_ms(1);
      if (writer.written() - before < kMost) continue;
      stage.notes().wrong("the peer is not reading, but " + count_of(kMost) +
                          " were accepted without `busy`: a slow client can exhaust memory");
    }
    stage.run_ms(1000);
    if (writer.writable()) {
      stage.notes().wrong("on_writable was called while the peer was not reading");
    }
    reader.resume();
    expect_all(stage, writer, reader, "after resume_reading()");
    if (!stage.run_until([&] { return writer.writable(); }, kPatienceS)) {
      stage.notes().wrong("on_writable was not called after a `busy` stream drained");
    }
  }
}

void check_ends(const Job& job) {
  Stage stage(job, 2, give_certificates);
  Door door(&stage, kPurpose);
  const struct {
    const char* what;
    std::function<void(StreamEnd&)> end;
  } ways[] = {{"abort() by the peer", [](StreamEnd& end) { end.abort(); }},
              {"the release of the peer's stream", [](StreamEnd& end) { end.release(); }}};
  for (const auto& way : ways) {
    for (const bool by_dialler : {true, false}) {
      Pair pair(&stage, &door, kPurpose);
      pair.here().write(100'000, false);
      pair.there().write(100'000, false);
      way.end(by_dialler ? pair.here() : pair.there());
      expect_closed(stage, by_dialler ? pair.there() : pair.here(), way.what, false);
    }
  }
  Pair broken(&stage, &door, kPurpose);
  stage.network().reset_connections(100);
  expect_closed(stage, broken.here(), "a broken connection", false);
  expect_closed(stage, broken.there(), "a broken connection", false);
  stage.run_ms(20'000);  // whatever comes late is wrong
}

void check_connects(const Job& job) {
  Stage stage(job, 3, give_certificates);
  const auto expect = [&](const char* where, Dial& dial,
                          std::initializer_list<StatusCode> allowed) {
    const StatusCode code = dial.wait();
    for (const StatusCode one : allowed) {
      if (code == one) return;
    }
    stage.notes().wrong(std::string("connect() to ") + where + " returned " + status_name(code) +
                        " instead of " + status_name(*allowed.begin()));
  };
  for (const uint32_t loop : {0u, 1u}) {
    Dial nobody(&stage, 2, kPurpose, Door::kAddress, kDialTimeoutMs, loop);
    expect("an address with no listener", nobody, {StatusCode::refused});
    Dial nonsense(&stage, 2, kPurpose, "no address", kDialTimeoutMs, loop);
    if (nonsense.wait() == StatusCode::ok)
      stage.notes().wrong("connect() to \"no address\" succeeded");
  }
  // It takes connections and says nothing.
  struct Silent final : Acceptor {
    void on_accept(Stream* stream) noexcept override {
      streams.push_back(Ref<Stream>::adopt(stream));
    }
    std::vector<Ref<Stream>> streams;
  } silent;
  Ref<Listener> listener;
  stage.on_loop(3, [&] {
    Listener* made = nullptr;
    (void)stage.host(3)->net()->listen("0.0.0.0:7000", &silent, &made, nullptr);
    listener = Ref<Listener>::adopt(made);
  });
  Dial unheard(&stage, 2, kPurpose, "10.0.0.3:7000", kDialTimeoutMs);
  expect("an unresponsive peer", unheard, {StatusCode::timed_out, StatusCode::ok});
  stage.crash(1, true);
  Dial dark(&stage, 2, kPurpose, Door::kAddress, kDialTimeoutMs);
  expect("a powered-off machine", dark, {StatusCode::timed_out});
  stage.on_loop(3, [&] {
    silent.streams.clear();
    listener = {};
  });
}

void check_listeners(const Job& job) {
  Stage stage(job, 2, give_certificates);
  for (int round = 0; round < 3; ++round) {
    Door door(&stage, kPurpose);
    stage.notes().asks("listen() on an address in use");
    stage.on_loop(1, [&] {
      ErrorText error = empty_error_text();
      Listener* second = nullptr;
      const Status status =
          stage.get<Transport>(1)->listen("api", Door::kAddress, &door, &second, &error);
      if (status.code != StatusCode::already_exists) {
        stage.notes().wrong("listen() on an address in use returned " + describe(status) +
                            " instead of already_exists");
      }
      if (error.text[0] == '\0') {
        stage.notes().wrong("listen() on an address in use left ErrorText empty");
      }
    });
    Pair pair(&stage, &door, kPurpose);
    door.close();
    pair.here().write(1000, false);
    expect_all(stage, pair.here(), pair.there(), "after the listener's close()");
    Dial late(&stage, 2, kPurpose, Door::kAddress, kDialTimeoutMs);
    if (late.wait() != StatusCode::refused) {
      stage.notes().wrong(std::string("connect() to a listener that was closed returned ") +
                          status_name(late.status().code) + " instead of refused");
    }
    stage.run_ms(1000);
  }
}

// Ports face whoever finds them: some say nothing, some anything, and some go in the middle.
void check_strangers(const Job& job) {
  struct Stranger final : ConnectDone {
    void connected(Status status, Stream* opened) noexcept override {
      if (status.ok()) stream = Ref<Stream>::adopt(opened);
    }
    Ref<Stream> stream;
  };
  Stage stage(job, 3, give_certificates);
  Door door(&stage, kPurpose);
  const uint64_t rounds = 100 * job.times;
  std::vector<std::unique_ptr<Stranger>> strangers;
  for (uint64_t round = 0; round < rounds; ++round) {
    stage.notes().progress(round, rounds);
    door.expect_strangers(true);
    for (int i = 0; i < 10; ++i) {
      strangers.push_back(std::make_unique<Stranger>());
      stage.on_loop(3, [&] {
        stage.host(3)->net()->connect(stage.loop(3), Door::kAddress, kSecondNs,
                                      strangers.back().get());
      });
      stage.run_ms(5);
      std::string text(stage.random().below(3000), '\0');
      for (char& c : text) c = static_cast<char>(stage.random().next());
      // Half of them begin as a client of TLS does.
      if (stage.random().chance(50))
        text.insert(0, "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", 11);
      const bool goes = stage.random().chance(50);
      stage.notes().asks("a client that sends " + quote(text) + (goes ? " and disconnects" : ""));
      stage.on_loop(3, [&] {
        Ref<Stream>& stream = strangers.back()->stream;
        if (!stream) return;
        (void)stream->write(view_of(text));
        if (goes) stream = {};
      });
      stage.run_ms(5);
    }
    door.expect_strangers(false);
    stage.notes().asks("a connection during fuzzing");
    Pair pair(&stage, &door, kPurpose);
    pair.there().write(1000, false);
    expect_all(stage, pair.there(), pair.here(), "during fuzzing");
  }
  stage.on_loop(3, [&] { strangers.clear(); });
}

}  // namespace grey::testkit
