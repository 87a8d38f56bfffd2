// Scripts that would hang or crash a stock Lua state, or reach outside their own run.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <initializer_list>

#include "lua/testing_host.h"

namespace grey::resp {
namespace {

using testing::HasSubstr;
using Sources = std::initializer_list<std::string>;

// `sparse` has 30 elements and the length 2^29.
std::string with_sparse_table(std::string_view rest) {
  std::string source = "local sparse = {";
  for (int bit = 29; bit >= 0; --bit) source += "[2^" + std::to_string(bit) + "] = 1, ";
  return source.append("} assert(#sparse == 2^29) ").append(rest);
}

std::string repeated(std::string_view piece, int count) {
  std::string text;
  for (int i = 0; i < count; ++i) text += piece;
  return text;
}

class SandboxTest : public testing::Test {
 protected:
  void expect_end(ScriptEnd end, Sources sources, uint64_t max_steps = 200'000'000) {
    for (const std::string& source : sources) {
      const ScriptOutcome outcome = run(source, max_steps);
      EXPECT_EQ(outcome.end, end) << source << "\n" << outcome.reply.substr(0, 200);
      EXPECT_EQ(outcome.reply.empty(), end == ScriptEnd::stopped) << source;
      EXPECT_EQ(run("return #('x'):rep(3)").reply, ":3\r\n") << "after " << source;
    }
  }
  void expect_stop(Sources sources) { expect_end(ScriptEnd::stopped, sources, 1'000'000); }
  void expect_error(const std::string& text, Sources sources) {
    for (const std::string& source : sources) {
      EXPECT_THAT(run(source).reply, HasSubstr(text)) << source;
    }
  }
  ScriptOutcome run(std::string_view source, uint64_t max_steps = 200'000'000) {
    return run_source(&interpreter_, source, max_steps);
  }

  Interpreter interpreter_{{.memory_bytes = 8 << 20, .reply_bytes = 1 << 20}};
};

TEST_F(SandboxTest, OffersNothingThatLoadsCodeOrReachesOutside) {
  for (const std::string name :
       {"debug", "dofile", "getfenv", "io", "load", "loadfile", "loadstring", "module", "newproxy",
        "os", "package", "print", "require", "setfenv"}) {
    expect_error("nonexistent global variable '" + name, {"return " + name, "return _G." + name});
  }
  EXPECT_EQ(run("return string.dump or ('').dump or cjson.new or cjson.encode_max_depth").reply,
            "$-1\r\n");
}

TEST_F(SandboxTest, ScriptsCannotChangeSharedState) {
  expect_error("Attempt to modify a readonly table",
               {"x = 1", "redis = 1", "KEYS = {}", "_G.x = 1", "rawset(_G, 'x', 1)",
                "setmetatable(_G, nil)", "getmetatable('').__index = {}",
                "getmetatable('').__index.len = nil", "coroutine.wrap(function() x = 1 end)()"});
  for (const std::string name : {"bit", "cjson", "coroutine", "math", "redis", "string", "table"}) {
    expect_error("Attempt to modify a readonly table",
                 {name + ".x = 1", "rawset(" + name + ", 'x', 1)", "table.insert(" + name + ", 1)",
                  "setmetatable(" + name + ", {})"});
    EXPECT_EQ(run("return getmetatable(" + name + ")").reply, "$-1\r\n");
  }
}

TEST_F(SandboxTest, NothingCatchesAStop) {
  const std::string spin = "local function spin() while true do end end ";
  expect_stop({
      spin + "spin()",
      spin + "while true do pcall(spin) end",
      spin + "return pcall(spin)",
      spin + "return xpcall(spin, spin)",
      spin + "return xpcall(error, spin)",
      spin + "return coroutine.resume(coroutine.create(spin))",
      spin + "return pcall(coroutine.wrap(function() return pcall(spin) end))",
      "local function f() return f() end f()",
      "return pcall(redis.pcall, 'STOP')",
      // No coroutine runs enough instructions for its own hook to be called.
      R"(local function f(n) if n > 0 then coroutine.wrap(f)(n-1) coroutine.wrap(f)(n-1) end end
         f(90))",
  });
}

TEST_F(SandboxTest, LibraryLoopsCanBeStopped) {
  expect_stop({
      "return ('a'):rep(40):find(('a?'):rep(40) .. ('a'):rep(40) .. 'b')",
      "return ('a'):rep(200):match(('.-'):rep(30) .. 'b')",
      "return ('a'):rep(200):gsub(('a*'):rep(30) .. 'b', '')",
      "return ('a'):rep(200):gmatch(('(.*)'):rep(30) .. 'b')()",
      "return ('('):rep(2e5):find('%b()')",
      "return ('a'):rep(1e5):find('[' .. ('b'):rep(1e5) .. ']')",
      "return ('a'):rep(1e5):gsub('', ('%0'):rep(1e5))",
      "table.insert({}, -2^31, 1)",
      with_sparse_table("table.insert(sparse, 1, 1)"),
      with_sparse_table("table.remove(sparse, 1)"),
      with_sparse_table("table.foreachi(sparse, math.randomseed)"),
      "local t = {} for i = 1, 5e4 do t[i] = i end table.sort(t, rawequal)",
      R"(local t, each = {}, table.foreach
         for i = 1, 60 do t = {[t] = each, [{[t] = each}] = each} end each(t, each))",
  });
}

TEST_F(SandboxTest, CompilingCanBeStoppedAndLeavesNoPartialScript) {
  const std::string source = repeated(" ", 5000) + "return 7";
  EXPECT_EQ(run(source, 0).end, ScriptEnd::stopped);
  TestingHost host(0);
  EXPECT_EQ(interpreter_.check(Script(source), &host), "ERR script takes too long to compile");
  EXPECT_EQ(run(source).reply, ":7\r\n");
}

TEST_F(SandboxTest, DegenerateArgumentsFinishAtOnce) {
  EXPECT_EQ(run("return (''):rep(2^31 - 1)", 1000).reply, "$0\r\n\r\n");
  EXPECT_EQ(run("return ('a'):rep(2e6):find(('a'):rep(1e6) .. 'b', 1, true)").reply, "$-1\r\n");
  EXPECT_EQ(run("return bit.tohex(255, -2^31)").reply, "$8\r\n000000FF\r\n");
  EXPECT_EQ(run("return bit.tohex(255, 2^31)").reply, "$8\r\n000000ff\r\n");
  expect_error("too many results to unpack",
               {"unpack({}, 0, 2^31 - 1)", "unpack({}, -2^31, 2^31 - 1)", "unpack({}, 1, 1e8)"});
  expect_error("invalid value (nil)", {"table.concat({}, '', -2^31, 2^31 - 1)"});
  expect_error("array too big", {with_sparse_table("table.sort(sparse, rawequal)")});
}

TEST_F(SandboxTest, PollsMoreOftenWhileHugeStringsExist) {
  const auto polls_of = [this](const std::string& size, const std::string& work) {
    const std::string setup = "local s = ('x'):rep(1000):rep(" + size + ") local t = {} ";
    return run(setup + work).polls - run(setup).polls;
  };
  for (const std::string work : {"for i = 1, 1000 do local b = s == 'y' end",
                                 "for i = 1, 99 do t[i] = '' end table.sort(t)"}) {
    EXPECT_GT(polls_of("3000", work), 10 * polls_of("1", work)) << work;
  }
}

TEST_F(SandboxTest, RecursionIsBounded) {
  expect_error("pattern too complex", {"return ('a'):rep(3e5):find(('a?'):rep(3e5))"});
  expect_error("C stack overflow", {"local function f() ('a'):gsub('a', f) end f()",
                                    "local function f() coroutine.wrap(f)() end f()",
                                    "local function f() table.sort({1, 2}, f) end f()",
                                    "tostring(setmetatable({}, {__tostring = tostring}))"});
  expect_error("too many syntax levels", {"return " + repeated("(", 100'000)});
  expect_error("too many nested data structures (1001)", {"cjson.decode(('['):rep(1e6))"});
  expect_error("excessive nesting (1001)", {"local t = {} t[1] = t t[2] = t cjson.encode(t)"});
  expect_error("-ERR reached lua stack limit", {"local t = {} t[1] = t return t"});
}

TEST_F(SandboxTest, NothingCatchesAMemoryError) {
  const std::string grow = "local function grow() local s = 'x' while true do s = s .. s end end ";
  const std::string many =
      "local s, t = ('1'):rep(1e5), {} for i = 1, 7000 do t[i] = s end return ";
  expect_end(ScriptEnd::too_large,
             {grow + "grow()", grow + "pcall(grow) return 1", grow + "xpcall(grow, type) return 1",
              grow + "coroutine.resume(coroutine.create(grow)) return 1",
              "local t = {} while true do t = {t} end", "return ('xx'):rep(2^31 - 1)",
              "return cjson.decode('[' .. ('{},'):rep(1e6) .. '1]')",
              "local t = {} for i = 1, 60 do t = {t, t} end return cjson.encode(t)",
              many + "table.concat(t)", many + "redis.call(unpack(t))", many + "cjson.encode(t)",
              many + "math.max(unpack(t))", many + "bit.bor(unpack(t))",
              many + "('%d'):rep(7000):format(unpack(t))"});
}

TEST_F(SandboxTest, RepliesAreBounded) {
  const Sources sources = {"return ('x'):rep(2^20)", "return {ok = ('x'):rep(2^21)}",
                           "error(('x'):rep(2^21), 0)", "local t = {} t[1] = t t[2] = t return t",
                           "local t = {} t.map = {a = t, b = t} return t"};
  expect_end(ScriptEnd::too_large, sources);
  for (const std::string& source : sources) {
    EXPECT_EQ(run(source).reply, "-ERR script reply exceeds the limit of 1048576 bytes\r\n");
  }
  expect_end(ScriptEnd::stopped, {"local t = {} t[1] = t t[2] = t return t"}, 10'000);
}

TEST_F(SandboxTest, GarbageDoesNotCountAgainstTheLimit) {
  const std::string live =
      "collectgarbage('stop') local live = {} for i = 1, 2e4 do live[i] = {} end "
      "local s = ('x'):rep(1000):rep(500) for i = 1, 60 do ";
  for (const std::string work :
       {"local x = s .. i", "local x = (i .. s):upper()", "local x = s:gsub('^x', i)",
        "local x = cjson.decode(cjson.encode({s, i}))", "local x = redis.call('ECHO', s .. i)",
        "coroutine.wrap(function() local x = s .. i end)()"}) {
    EXPECT_EQ(run(std::string(live).append(work).append(" end return 1")).reply, ":1\r\n") << work;
  }
}

TEST_F(SandboxTest, CompiledScriptsDoNotFillTheState) {
  for (int i = 0; i < 200; ++i) {
    const std::string source = "return #'" + std::to_string(1000 + i) + repeated("x", 99'996) + "'";
    ASSERT_EQ(run(source).reply, ":100000\r\n") << i;
  }
}

// Lua's hash function skips the bytes in which these strings differ.
TEST(SimilarStringsTest, AreDecodedQuicklyAndStayInterned) {
  constexpr std::string_view kSource = R"(
    local tail, json = ('p'):rep(200), {}
    local function url(i) return ('https://cdn.example.com/images/%06d/'):format(i) .. tail end
    local early = url(5000)
    for i = 1, 6e4 do json[i] = ('"https://cdn.example.com/images/%06d/#",'):format(i) end
    local text = ('[' .. table.concat(json) .. json[59999] .. '1]'):gsub('#', tail)
    json = nil
    local urls = cjson.decode(text)
    collectgarbage()
    for i = 1, 6e4, 997 do assert(rawequal(urls[i], url(i)), i) end
    return {#urls, rawequal(urls[5000], early), rawequal(urls[59999], urls[60001])})";
  Interpreter large({.memory_bytes = 256 << 20});
  EXPECT_EQ(run_source(&large, kSource).reply, "*3\r\n:60002\r\n:1\r\n:1\r\n");
}

TEST_F(SandboxTest, TheSizeOfJsonIsNotOverestimated) {
  EXPECT_EQ(run("local t = {} for i = 1, 1e5 do t[i] = i end return #cjson.encode(t)").reply,
            ":588896\r\n");
}

// Moves the failing allocation through the setup, the compiler and every library.
TEST(SandboxLimitTest, AnyAllocationMayFail) {
  constexpr std::string_view kSource = R"(
    local t = cjson.decode(cjson.encode({a = bit.tohex(math.floor(1.5)), b = {redis.pcall('BAD')}}))
    local co = coroutine.wrap(function(...) while true do coroutine.yield(select('#', ...)) end end)
    co(('x'):rep(300):byte(1, -1))
    co(('y'):rep(900):byte(1, -1))
    pcall(function() table.sort({3, 2, 1}) return t.a:gsub('.', '%0%0'):rep(99) end)
    return #t.a)";
  int succeeded = 0;
  for (uint64_t limit = 0; limit < 120'000; limit += 47) {
    Interpreter interpreter({.memory_bytes = limit});
    const ScriptOutcome outcome = run_source(&interpreter, kSource);
    if (outcome.end == ScriptEnd::too_large) {
      ASSERT_THAT(outcome.reply, HasSubstr("-ERR script exceeds the memory limit"));
    } else {
      ASSERT_EQ(outcome.reply, ":8\r\n") << limit;
      ++succeeded;
    }
  }
  EXPECT_GT(succeeded, 0);
}

}  // namespace
}  // namespace grey::resp
