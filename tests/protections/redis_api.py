"""Sends the requests of redis_table.py. A request is a list of commands."""
from collections.abc import Iterator, Sequence

from operation import Api, Caller, Outcome, Pipeline, Reply, Target
from socket_pipeline import SocketPipeline
from access_fixture import RedisError
from resp_client import RespClient, encode

Commands = Sequence[Sequence[object]]

ERRORS = {"NOPERM": Outcome.DENIED, "TRYAGAIN": Outcome.RATE_LIMITED, "OOM": Outcome.OVER_QUOTA,
          "LOADING": Outcome.UNAVAILABLE, "CLUSTERDOWN": Outcome.UNAVAILABLE}


def _errors(reply: object) -> Iterator[RedisError]:
    if isinstance(reply, RedisError):
        yield reply
    elif isinstance(reply, list):
        for each in reply:
            yield from _errors(each)


def _login(caller: Caller) -> Commands:
    return [["AUTH", caller.secret]] if caller.secret else []


class RedisApi(Api):
    name = "Redis"

    def execute(self, caller: Caller, request: Commands) -> Reply:
        with RespClient(caller.node.redis_port) as client:
            for command in (*_login(caller), *request):
                reply = client(*command)
                for error in _errors(reply):
                    return Reply(ERRORS.get(error.code, Outcome.FAILED), error)
        return Reply(Outcome.SERVED, reply)

    def pipeline(self, caller: Caller, requests: Sequence[Commands], reads: bool) -> Pipeline:
        commands = (command for request in (_login(caller), *requests) for command in request)
        return SocketPipeline(caller.node.redis_port, b"".join(map(encode, commands)))

    def put(self, target: Target) -> Commands:
        return [["SET", target.key, target.value]]


REDIS = RedisApi()
