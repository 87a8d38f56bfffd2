// What scripts and their clients see. Error texts and conversions are those of Redis 7.0.15.
#include "lua/interpreter.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <utility>

#include "lua/testing_host.h"

namespace grey::resp {
namespace {

using Cases = std::initializer_list<std::pair<std::string_view, std::string_view>>;

class InterpreterTest : public testing::Test {
 protected:
  // Lines of a reply are separated by '|'.
  std::string reply_to(std::string_view source, uint32_t protocol = 2) {
    std::string reply = run_source(&interpreter_, source, 1'000'000, protocol).reply;
    for (size_t at = 0; (at = reply.find("\r\n", at)) != std::string::npos;) {
      reply.replace(at, 2, at + 2 == reply.size() ? "" : "|");
    }
    return reply;
  }

  void expect_replies(Cases cases, uint32_t protocol = 2) {
    for (const auto& [source, reply] : cases)
      EXPECT_EQ(reply_to(source, protocol), reply) << source;
  }

  void expect_errors_on_line_1(Cases cases) {
    for (const auto& [source, error] : cases) {
      EXPECT_EQ(reply_to(source), "-" + std::string(error) + " script: SHA, on @user_script:1.");
    }
  }

  Interpreter interpreter_{{}};
};

TEST_F(InterpreterTest, KeysAndArgumentsAreFreshBinarySafeTables) {
  const Script script("local r = {KEYS[1], ARGV[1], #ARGV} KEYS[1] = 'x' ARGV[5] = 1 return r");
  const Arguments keys{Buffer::copy_of("k")};
  const Arguments arguments{Buffer::copy_of(std::string_view("a\0b", 3)), Buffer()};
  TestingHost host(1000);
  Reply reply(2);
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(interpreter_.run({&script, keys, arguments, 0}, &host, &reply), ScriptEnd::replied);
  }
  const std::string one("*3\r\n$1\r\nk\r\n$3\r\na\0b\r\n:2\r\n", 24);
  EXPECT_EQ(reply.bytes(), one + one);
  EXPECT_EQ(reply_to("return #KEYS + #ARGV"), ":0");
}

TEST_F(InterpreterTest, ConvertsResults) {
  expect_replies({
      {"", "$-1"},
      {"return 1, 2", ":1"},
      {"return {true, false, 3.99, -3.99, type, cjson.null}", "*6|:1|$-1|:3|:-3|$-1|$-1"},
      {"return {1e30, 0/0}", "*2|:-9223372036854775808|:-9223372036854775808"},
      {"return {1, {err='a b'}, {ok='x'}, nil, 2}", "*3|:1|-a b|+x"},
      {R"(return {{err='a\r\nb\r\n'}, {ok='a\nb\0c'}, {ok=1}})", "*3|-a  b|+a b|*0"},
      {"return {{double=0.1}, {double=1/0}}", "*2|$3|0.1|$3|inf"},
      {"return {{double=-tonumber('0')}, {double=0/0}, {double=-(0/0)}}", "*3|$2|-0|$3|nan|$3|nan"},
      {"return {{map={a=1}}, {set={a=1}}}", "*2|*2|$1|a|:1|*1|$1|a"},
      {"return {{big_number='1'}, {verbatim_string={format='md', string='x'}}}", "*2|$1|1|$1|x"},
      {"redis.setresp(3) return {true, false}", "*2|:1|:0"},
      {"return setmetatable({}, {__index = function() return 'x' end})", "*0"},
  });
  expect_replies(
      {
          {"return {true, false}", "*2|:1|_"},
          {"redis.setresp(3) return {true, false}", "*2|#t|#f"},
          {R"(return {{double=1e20}, {big_number='12\n3'}})", "*2|,1e+20|(12 3"},
          {"return {{map={a=1}}, {set={a=1}}}", "*2|%1|$1|a|:1|~1|$1|a"},
          {"return {verbatim_string={format='md', string='hi'}}", "=6|md :hi"},
          {"return {verbatim_string={}}", "*0"},
      },
      3);
}

TEST_F(InterpreterTest, ConvertsCommandReplies) {
  expect_replies({
      {"return redis.call('NULL') == false", ":1"},
      {"redis.setresp(3) return redis.call('NULL') == nil", ":1"},
      {"return redis.call('NULL') == false", ":1"},
      {R"(return redis.call('RAW', '*-1\r\n') == false)", ":1"},
      {R"(return redis.call('RAW', '+OK\r\n').ok)", "$2|OK"},
      {R"(return redis.call('RAW', '*3\r\n:-5\r\n-E x\r\n*1\r\n$0\r\n\r\n'))",
       "*3|:-5|-E x|*1|$0|"},
      {R"(return redis.call('RAW', '~1\r\n:7\r\n').set[7] == true)", ":1"},
      {"return redis.pcall('BAD').err", "$12|WRONGTYPE no"},
  });
  EXPECT_EQ(reply_to(R"(redis.setresp(3) return redis.call('RAW',
                        '*5\r\n%1\r\n:1\r\n#f\r\n~1\r\n:2\r\n,1.5\r\n(12\r\n=6\r\ntxt:hi\r\n'))",
                     3),
            "*5|%1|:1|#f|~1|:2|,1.5|(12|=6|txt:hi");
}

TEST_F(InterpreterTest, FormatsNumberArguments) {
  expect_replies({
      {"return redis.call('ECHO', 3)", "$1|3"},
      {"return redis.call('ECHO', 0.1)", "$3|0.1"},
      {"return redis.call('ECHO', 19.99)", "$5|19.99"},
      {"return redis.call('ECHO', 0.1 + 0.2)", "$19|0.30000000000000004"},
      {"return redis.call('ECHO', -tonumber('0'))", "$1|0"},
      {"return redis.call('ECHO', 1e-6)", "$8|0.000001"},
      {"return redis.call('ECHO', -1e-7)", "$5|-1e-7"},
      {"return redis.call('ECHO', 1234.1234567)", "$12|1234.1234567"},
      {"return redis.call('ECHO', 12345.1234567)", "$16|1.23451234567e+4"},
      {"return redis.call('ECHO', 1e15)", "$16|1000000000000000"},
      {"return redis.call('ECHO', 1e17)", "$18|100000000000000000"},
      {"return redis.call('ECHO', 2^62)", "$19|4611686018427387904"},
      {"return redis.call('ECHO', -2^63)", "$20|-9223372036854776000"},
      {"return redis.call('ECHO', 1e19)", "$5|1e+19"},
      {"return redis.call('ECHO', -1/0)", "$4|-inf"},
  });
}

TEST_F(InterpreterTest, RuntimeErrorsNameTheScriptAndLine) {
  expect_errors_on_line_1({
      {"error('boom')", "ERR user_script:1: boom"},
      {R"(error('a\nb', 0))", "ERR a b"},
      {"error({err='MY bad'})", "MY bad"},
      {"error({})", "ERR unknown error"},
      {"error()", "ERR nil"},
      {"error(true)", "ERR true"},
      {"return x", "ERR user_script:1: Script attempted to access nonexistent global variable 'x'"},
      {"return redis.call('BAD')", "WRONGTYPE no"},
      {"coroutine.wrap(function() redis.call('BAD') end)()", "WRONGTYPE no"},
      {"redis.call()", "ERR Please specify at least one argument for this redis lib call"},
      {"redis.call('a', {})", "ERR Lua redis lib command arguments must be strings or integers"},
      {"redis.sha1hex()", "ERR wrong number of arguments"},
      {"redis.setresp(4)", "ERR RESP version must be 2 or 3."},
      {"redis.log(9, 'x')", "ERR Invalid debug level."},
      {"math.random(2, 1)", "ERR user_script:1: bad argument #2 to 'random' (interval is empty)"},
      {"local function f() return 1 + f() end f()", "ERR user_script:1: stack overflow"},
  });
  EXPECT_EQ(reply_to("local function f()\nreturn redis.call('BAD')\nend\nf()"),
            "-WRONGTYPE no script: SHA, on @user_script:2.");
}

TEST_F(InterpreterTest, RedisLibrary) {
  expect_replies({
      {"return redis.pcall('BAD')", "-WRONGTYPE no"},
      {"return {pcall(redis.call, 'BAD')}", "*2|$-1|$12|WRONGTYPE no"},
      {"return {xpcall(function() redis.call('BAD') end, type)}", "*2|$-1|$5|table"},
      {"return redis.error_reply('foo')", "-ERR foo"},
      {R"(return redis.error_reply('-foo bar\r\n').err)", "$7|foo bar"},
      {"return redis.error_reply(1)", "-ERR wrong number or type of arguments"},
      {"return redis.status_reply('fine')", "+fine"},
      {"return redis.sha1hex('')", "$40|da39a3ee5e6b4b0d3255bfef95601890afd80709"},
      {"redis.log(redis.LOG_WARNING, 'x') redis.set_repl(redis.REPL_ALL)", "$-1"},
      {"return {redis.replicate_commands(), redis.REDIS_VERSION_NUM}", "*2|:1|:459268"},
  });
}

TEST_F(InterpreterTest, ReportsInvalidScripts) {
  for (const auto& [source, error] : Cases{
           {"return (",
            "Error compiling script (new function): user_script:1: unexpected symbol near '<eof>'"},
           {"\x1bLuaQ",
            "Error compiling script (new function): user_script:1: unexpected symbol near "
            "'char(27)'"},
           {"#!lua", "Invalid script shebang"},
           {"#!js\n", "Unexpected engine in script shebang: #!js"},
           {"#!lua flags=bad\n", "Unexpected flag in script shebang: bad"},
           {"#!lua flags=no-writes,\n", "Unexpected flag in script shebang: "},
           {"#!lua foo=1\n", "Unknown lua shebang option: foo=1"},
       }) {
    EXPECT_EQ(interpreter_.check(Script(source)), "ERR " + std::string(error));
    EXPECT_EQ(reply_to(source), "-ERR " + std::string(error));
    EXPECT_EQ(run_source(&interpreter_, source).end, ScriptEnd::invalid);
  }
  EXPECT_EQ(interpreter_.check(Script(std::string(kMaxScriptBytes, ' '))), "");
  EXPECT_EQ(interpreter_.check(Script(std::string(kMaxScriptBytes + 1, ' '))),
            "ERR script exceeds the limit of 262144 bytes");
  EXPECT_EQ(interpreter_.check(Script("while true do end")), "");
}

TEST_F(InterpreterTest, ShebangKeepsLineNumbersAndDeclaresFlags) {
  EXPECT_EQ(reply_to("#!lua flags=\nerror('x')"),
            "-ERR user_script:2: x script: SHA, on @user_script:2.");
  EXPECT_TRUE(declares_no_writes(Script("#!lua  flags=allow-oom,no-writes,allow-stale\r\n")));
  EXPECT_FALSE(declares_no_writes(Script("#!lua flags=allow-oom\n-- no-writes")));
  EXPECT_FALSE(declares_no_writes(Script("return 1")));
}

TEST_F(InterpreterTest, RandomNumbersDependOnlyOnTheSeed) {
  const Script script("return {math.random(1e9), math.random(-5, 1e9), math.random() * 1e9}");
  const auto numbers = [&](uint64_t seed) {
    TestingHost host(1000);
    Reply reply(2);
    interpreter_.run({&script, {}, {}, seed}, &host, &reply);
    return reply.bytes();
  };
  const std::string first = numbers(1);
  EXPECT_NE(numbers(2), first);
  reply_to("math.randomseed(7)");
  EXPECT_EQ(numbers(1), first);
  EXPECT_EQ(reply_to("local s = {} for i = 1, 99 do s[math.random(3)] = 1 end "
                     "return {s[0] == nil, #s}"),
            "*2|:1|:3");
}

}  // namespace
}  // namespace grey::resp
