"""Batches. They have no session, so only operations that certainly had no effect are retried."""
import json
from collections.abc import Iterable

from .api import Api
from .attempt import FIRST_ATTEMPT_TIMEOUT
from .data import Json, decode_field
from .errors import BatchFailed, Error, Unavailable, UnknownOutcome, error_for
from .failover import Itinerary
from .scope import backoff, current_scope, now
from .slots import pause
from .transport import Request, Response
from .txn import Op, OpResult

WRITE_ATTEMPT_TIMEOUT = 10.0  # a write that times out cannot be sent again
Outcome = OpResult | Error | None


def encode(op: Op) -> tuple[str, Json]:
    if not isinstance(op, Op):
        raise TypeError("a batch must be a list of Op")
    (kind, fields), = op.document.items()
    if kind not in ("get", "put", "delete") or fields.get("keep_ttl"):
        raise ValueError("a batch takes only get, delete, and put without keep_ttl; use a transaction")
    return kind, {name: value for name, value in fields.items() if name != "keep_ttl"}


def decode(result: Json) -> Outcome:
    if not (error := result.get("error")):
        return OpResult(int(result.get("revision", 0)), decode_field(result, "value"))
    message, code = error["message"], error["code"]
    if code == "not_found":
        return None
    if code == "unknown_outcome":
        return UnknownOutcome(message, code)
    return Unavailable(message, code) if error.get("retryable") else error_for(message, code, 0)


def post(api: Api, ops: list[tuple[str, Json]], timeout: float, itinerary: Itinerary) -> Response:
    body = json.dumps({"ops": [{kind: fields} for kind, fields in ops]}).encode()
    is_write = any(kind != "get" for kind, _ in ops)
    request = Request("POST", "/v1/batch", {}, {"Content-Type": "application/json"}, body, is_write, resend="never",
                      defers_verdict=True)
    return api.call(request, None, timeout, WRITE_ATTEMPT_TIMEOUT if is_write else FIRST_ATTEMPT_TIMEOUT, itinerary)


def run_batch(api: Api, operations: Iterable[Op], timeout: float) -> list[OpResult | None]:
    ops = [encode(op) for op in operations]
    keys = [fields["key_base64"] for _, fields in ops]
    outcomes: dict[int, Outcome] = {}
    pending, deadline, pauses = list(range(len(ops))), now() + timeout, backoff()
    itinerary = Itinerary(api.router)
    while pending:
        try:
            response = post(api, [ops[index] for index in pending], max(deadline - now(), 0.001), itinerary)
        except Error as error:
            if not outcomes:
                raise
            outcomes.update(dict.fromkeys(pending, error))
            break
        outcomes.update(zip(pending, map(decode, response.json()["results"]), strict=True))
        if troubled := sum(isinstance(outcomes[index], (Unavailable, UnknownOutcome)) for index in pending):
            itinerary.doubt(response.route, True)
        else:
            itinerary.served(response.route)
        if troubled < len(pending):
            response.route.pool.health.served()
        # Operations on one key run in order, so none is retried after a later one has run.
        last_run = {keys[index]: index for index in pending if not isinstance(outcomes[index], Unavailable)}
        pending = [index for index in pending if index > last_run.get(keys[index], -1)]
        if not pending or now() + (delay := next(pauses)) >= deadline:
            break
        pause(current_scope(), delay)
    itinerary.gave_up()
    if errors := [(index, each) for index, each in outcomes.items() if isinstance(each, Error)]:
        index, first = errors[0]
        failure = BatchFailed(f"{len(errors)} of {len(ops)} operations failed; operation {index}: {first}", first.code)
        failure.results = list(outcomes.values())
        raise failure
    return [each for each in outcomes.values() if not isinstance(each, Error)]
