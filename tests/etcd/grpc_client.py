"""A small gRPC client for etcd's API, with control over streams and flow control. It has no TLS.

Messages are dictionaries with the field names of gateway.py, but enumerations are numbers:

    with Connection(port) as connection:
        watch = connection.open("Watch/Watch", {"create_request": {"key": "a"}}, end=False)
        assert watch.next()["created"]
        connection.call("KV/Put", key="a", value="1")
        assert watch.next()["events"][0]["kv"]["value"] == b"1"
"""
from __future__ import annotations

import collections
import ctypes
import functools
import select
import socket
import struct
import time
import urllib.parse
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from gateway import TIMEOUT_S, UNAVAILABLE, Object, RpcError

# The fields of each message, numbered from 1 or from "N=" on. A field without a type is an integer,
# and "*" marks a repeated one.
MESSAGES = {
    "Empty": "",
    "Header": "cluster_id member_id revision raft_term",
    "Response": "header:Header",
    "KeyValue": "key:bytes create_revision mod_revision version value:bytes lease",
    "Range": "key:bytes range_end:bytes limit revision sort_order sort_target serializable keys_only count_only "
             "min_mod_revision max_mod_revision min_create_revision max_create_revision",
    "RangeResponse": "header:Header kvs:KeyValue* more count",
    "Put": "key:bytes value:bytes lease prev_kv ignore_value ignore_lease",
    "PutResponse": "header:Header prev_kv:KeyValue",
    "Delete": "key:bytes range_end:bytes prev_kv",
    "DeleteResponse": "header:Header deleted prev_kvs:KeyValue*",
    "Compare": "result target key:bytes version create_revision mod_revision value:bytes lease 64=range_end:bytes",
    "Operation": "request_range:Range request_put:Put request_delete_range:Delete request_txn:Txn",
    "Result": "response_range:RangeResponse response_put:PutResponse response_delete_range:DeleteResponse "
              "response_txn:TxnResponse",
    "Txn": "compare:Compare* success:Operation* failure:Operation*",
    "TxnResponse": "header:Header succeeded responses:Result*",
    "Compact": "revision physical",
    "Watch": "create_request:Create cancel_request:Cancel progress_request:Empty",
    "Create": "key:bytes range_end:bytes start_revision progress_notify filters:int* prev_kv watch_id fragment",
    "Cancel": "watch_id",
    "Event": "type kv:KeyValue prev_kv:KeyValue",
    "WatchResponse": "header:Header watch_id created canceled compact_revision cancel_reason:text fragment "
                     "11=events:Event*",
    "Grant": "TTL ID",
    "Lease": "ID",
    "LeaseResponse": "header:Header ID TTL",
    "Ttl": "ID keys",
    "TtlResponse": "header:Header ID TTL grantedTTL keys:bytes*",
    "Leases": "header:Header leases:Lease*",
    "Lock": "name:bytes lease",
    "LockResponse": "header:Header key:bytes",
    "Unlock": "key:bytes",
    "LeaderKey": "name:bytes key:bytes rev lease",
    "Campaign": "name:bytes lease value:bytes",
    "CampaignResponse": "header:Header leader:LeaderKey",
    "Proclaim": "leader:LeaderKey value:bytes",
    "Resign": "leader:LeaderKey",
    "Leader": "name:bytes",
    "LeaderResponse": "header:Header kv:KeyValue",
    "Member": "ID name:text peerURLs:text* clientURLs:text*",
    "Members": "header:Header members:Member*",
    "Status": "header:Header version:text dbSize leader raftIndex raftTerm raftAppliedIndex 9=dbSizeInUse",
    "Snapshot": "header:Header remaining_bytes blob:bytes",
    "Alarm": "action memberID alarm",
    "Authenticate": "name:text password:text",
    "AuthStatus": "header:Header enabled authRevision",
    "Token": "header:Header token:text",
}


class Method(NamedTuple):
    request: str
    response: str
    gateway_path: str


METHODS = {
    "KV/Range": Method("Range", "RangeResponse", "kv/range"),
    "KV/Put": Method("Put", "PutResponse", "kv/put"),
    "KV/DeleteRange": Method("Delete", "DeleteResponse", "kv/deleterange"),
    "KV/Txn": Method("Txn", "TxnResponse", "kv/txn"),
    "KV/Compact": Method("Compact", "Response", "kv/compaction"),
    "Watch/Watch": Method("Watch", "WatchResponse", "watch"),
    "Lease/LeaseGrant": Method("Grant", "LeaseResponse", "lease/grant"),
    "Lease/LeaseKeepAlive": Method("Lease", "LeaseResponse", "lease/keepalive"),
    "Lease/LeaseRevoke": Method("Lease", "Response", "lease/revoke"),
    "Lease/LeaseTimeToLive": Method("Ttl", "TtlResponse", "lease/timetolive"),
    "Lease/LeaseLeases": Method("Empty", "Leases", "lease/leases"),
    "v3lockpb.Lock/Lock": Method("Lock", "LockResponse", "lock/lock"),
    "v3lockpb.Lock/Unlock": Method("Unlock", "Response", "lock/unlock"),
    "v3electionpb.Election/Campaign": Method("Campaign", "CampaignResponse", "election/campaign"),
    "v3electionpb.Election/Proclaim": Method("Proclaim", "Response", "election/proclaim"),
    "v3electionpb.Election/Resign": Method("Resign", "Response", "election/resign"),
    "v3electionpb.Election/Leader": Method("Leader", "LeaderResponse", "election/leader"),
    "v3electionpb.Election/Observe": Method("Leader", "LeaderResponse", "election/observe"),
    "Cluster/MemberList": Method("Empty", "Members", "cluster/member/list"),
    "Maintenance/Status": Method("Empty", "Status", "maintenance/status"),
    "Maintenance/Alarm": Method("Alarm", "Response", "maintenance/alarm"),
    "Maintenance/Defragment": Method("Empty", "Response", "maintenance/defragment"),
    "Maintenance/Snapshot": Method("Empty", "Snapshot", "maintenance/snapshot"),
    "Auth/AuthStatus": Method("Empty", "AuthStatus", "auth/status"),
    "Auth/Authenticate": Method("Authenticate", "Token", "auth/authenticate"),
}

DATA, HEADERS, RST_STREAM, SETTINGS, PING, WINDOW_UPDATE = 0, 1, 3, 4, 6, 8
END_STREAM = ACK = 1
END_HEADERS = 4
MAX_CONCURRENT_STREAMS, INITIAL_WINDOW_SIZE = 3, 4
DEFAULT_WINDOW, MAX_WINDOW = 65_535, (1 << 31) - 1
FRAME_BYTES = 16_384
CANCEL = 8  # an HTTP/2 error code
CANCELLED = 1  # a gRPC status


class Field(NamedTuple):
    number: int
    name: str
    type: str
    repeated: bool


@functools.cache
def _fields(message: str) -> dict[int | str, Field]:
    """By number and by name."""
    fields: dict[int | str, Field] = {}
    number = 0
    for word in MESSAGES[message].split():
        explicit, _, word = word.rpartition("=")
        number = int(explicit or number + 1)
        name, _, kind = word.removesuffix("*").partition(":")
        fields[number] = fields[name] = Field(number, name, kind or "int", word.endswith("*"))
    return fields


def _varint(number: int) -> bytes:
    number, data = number % (1 << 64), bytearray()
    while number > 127:
        data.append(number & 127 | 128)
        number >>= 7
    return bytes([*data, number])


def _read_varint(data: bytes, position: int) -> tuple[int, int]:
    """Returns the number and the position after it."""
    number = shift = 0
    while True:
        number |= (data[position] & 127) << shift
        position, shift = position + 1, shift + 7
        if data[position - 1] < 128:
            return number, position


def encode(message: str, fields: Object) -> bytes:
    """`message` is a key of MESSAGES."""
    pieces = []
    for name, values in fields.items():
        field = _fields(message)[name]
        for value in values if field.repeated else [values]:
            if field.type == "int":
                pieces += [_varint(field.number << 3), _varint(value)]
                continue
            data = encode(field.type, value) if isinstance(value, dict) else value
            data = data.encode() if isinstance(data, str) else data
            pieces += [_varint(field.number << 3 | 2), _varint(len(data)), data]
    return b"".join(pieces)


def decode(message: str, data: bytes) -> Object:
    """Integers are signed. Unknown fields are left out, as is a field that `data` cuts off."""
    fields: Object = {}
    position = 0
    while position < len(data):
        tag, position = _read_varint(data, position)
        number, position = _read_varint(data, position)
        value: Any = number - (number >> 63 << 64)
        if tag & 7 == 2:
            value, position = data[position:position + number], position + number
        field = _fields(message).get(tag >> 3)
        if not field or position > len(data):
            continue
        if field.type in MESSAGES:
            value = decode(field.type, value)
        elif field.type == "text":
            value = value.decode()
        if field.repeated:
            fields.setdefault(field.name, []).append(value)
        else:
            fields[field.name] = value
    return fields


def request_bytes(method: str, *requests: Object) -> bytes:
    """The requests as gRPC frames them. Many streams can share the result."""
    messages = (encode(METHODS[method].request, request) for request in requests)
    return b"".join(struct.pack(">BI", 0, len(message)) + message for message in messages)


def _frame(kind: int, flags: int, stream: int, payload: bytes | memoryview = b"") -> bytes:
    return struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload


@functools.lru_cache
def _header_block(*headers: tuple[str, str]) -> bytes:
    """Uses neither HPACK's tables nor its Huffman code."""
    def literal(text: bytes) -> bytes:
        return (bytes([len(text)]) if len(text) < 127 else b"\x7f" + _varint(len(text) - 127)) + text

    return b"".join(b"\0" + literal(name.encode()) + literal(value.encode()) for name, value in headers)


class _HeaderDecoder:
    """HPACK, with the library that the etcd plugin already needs."""

    _library = ctypes.CDLL("libnghttp2.so.14")
    _EMITTED = 2

    def __init__(self) -> None:
        self._inflater = ctypes.c_void_p()
        self._library.nghttp2_hd_inflate_new(ctypes.byref(self._inflater))

    def __del__(self) -> None:
        self._library.nghttp2_hd_inflate_del(self._inflater)

    def decode(self, block: bytes) -> dict[str, str]:
        pair, flags = (ctypes.c_char_p * 5)(), ctypes.c_int()  # an nghttp2_nv begins with its name and value
        headers = {}
        while block:
            used = self._library.nghttp2_hd_inflate_hd2(self._inflater, pair, ctypes.byref(flags), block,
                                                        ctypes.c_size_t(len(block)), 1)
            assert used > 0, f"HPACK error {used}"
            if flags.value & self._EMITTED:
                headers[(pair[0] or b"").decode()] = (pair[1] or b"").decode()
            block = block[used:]
        self._library.nghttp2_hd_inflate_end_headers(self._inflater)
        return headers


class Stream:
    """One call. A reset or a closed connection ends it with the status UNAVAILABLE."""

    def __init__(self, connection: Connection, number: int, method: str, head: bytes) -> None:
        self.connection, self.id, self.method = connection, number, method
        self.messages: collections.deque[bytes] = collections.deque()  # received, and not yet taken by next()
        self.status: int | None = None  # grpc-status, once the call has ended
        self.error = ""  # grpc-message
        self._head = head
        self._unsent: collections.deque[memoryview] = collections.deque()
        self._ends = False  # END_STREAM follows the unsent data
        self._credit = 0  # the send window, less the server's initial window
        self._unacknowledged = 0
        self._partial = bytearray()

    def send(self, *requests: Object | bytes, end: bool = False) -> None:
        """Queues the requests. Bytes are sent as they are; see request_bytes()."""
        parts = (each if isinstance(each, bytes) else request_bytes(self.method, each) for each in requests)
        self._unsent.extend(memoryview(part) for part in parts if part)
        self._ends = end
        if self.status is None:
            self.connection._sending[self.id] = self

    def next(self, timeout_s: float = TIMEOUT_S) -> Object:
        """Waits for a response. Raises RpcError if the call ends first."""
        self.connection.wait(lambda: self.messages or self.status is not None, timeout_s)
        if not self.messages:
            raise RpcError(self.status or 0, self.error or "the stream has ended")
        return decode(METHODS[self.method].response, self.messages.popleft())

    def cancel(self) -> None:
        self.connection._end(self, CANCELLED, "cancelled by the client")
        if not self._head:
            self.connection._output += _frame(RST_STREAM, 0, self.id, struct.pack(">I", CANCEL))

    def received(self, data: bytes) -> None:
        """Handles the payload of a DATA frame. A subclass can avoid keeping large messages."""
        self._partial += data
        while len(self._partial) >= (end := 5 + int.from_bytes(self._partial[1:5], "big")):
            self.messages.append(bytes(self._partial[5:end]))
            del self._partial[:end]


class Connection:
    """It transfers data only within wait(), poll(), call() and Stream.next(), or send() and receive().

    `window` is each stream's flow-control window. With 0, the server can send no message until set_window().
    Streams beyond the server's limit wait for their turn. `headers`, such as token, go with every call."""

    def __init__(self, port: int, host: str = "127.0.0.1", window: int = 1 << 24,
                 headers: dict[str, str] | None = None) -> None:
        self.socket = socket.create_connection((host, port), TIMEOUT_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.setblocking(False)
        self.streams: dict[int, Stream] = {}  # those that have not ended
        self.closed = False
        self.received_bytes = 0
        self.on_end: Callable[[Stream], None] = lambda _: None
        self._headers = {":method": "POST", ":scheme": "http", ":authority": f"{host}:{port}", ":path": "",
                         "content-type": "application/grpc", "te": "trailers", **(headers or {})}
        self._decoder = _HeaderDecoder()
        self._next_id = 1
        self._sending: dict[int, Stream] = {}
        self._started = 0  # of `streams`
        self._settings = {MAX_CONCURRENT_STREAMS: MAX_WINDOW, INITIAL_WINDOW_SIZE: DEFAULT_WINDOW}  # the server's
        self._send_window = DEFAULT_WINDOW
        self._unacknowledged = 0
        self._input = b""
        self._output = bytearray(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.set_window(window)
        self._output += _frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", MAX_WINDOW - DEFAULT_WINDOW))

    def set_window(self, window: int) -> None:
        """Applies to open streams too."""
        self._window = window
        self._output += _frame(SETTINGS, 0, 0, struct.pack(">HI", INITIAL_WINDOW_SIZE, window))

    def open(self, method: str, *requests: Object | bytes, end: bool = True, headers: dict[str, str] | None = None,
             make: Callable[[Connection, int, str, bytes], Stream] = Stream) -> Stream:
        """Queues a call of a method such as "KV/Put". Without `end`, the stream can send more requests."""
        path = f"/{method}" if "." in method else f"/etcdserverpb.{method}"
        head = _header_block(*{**self._headers, ":path": path, **(headers or {})}.items())
        stream = self.streams[self._next_id] = make(self, self._next_id, method, head)
        self._next_id += 2
        stream.send(*requests, end=end)
        if self.closed:
            self.close()
        return stream

    def call(self, method: str, **fields: Any) -> Object:
        """A unary call. Raises RpcError if it fails."""
        stream = self.open(method, fields)
        self.wait(lambda: stream.status is not None)
        if stream.status:
            raise RpcError(stream.status, stream.error)
        return stream.next()

    def wait(self, condition: Callable[[], object], timeout_s: float = TIMEOUT_S) -> None:
        """Raises TimeoutError, or ConnectionError if the connection closes first."""
        deadline = time.monotonic() + timeout_s
        while not condition():
            if self.closed:
                raise ConnectionError("the gRPC connection is closed")
            if (remaining_s := deadline - time.monotonic()) <= 0:
                raise TimeoutError(f"no gRPC response within {timeout_s} s")
            self.poll(remaining_s)

    def poll(self, timeout_s: float = 0) -> None:
        """Sends what it can, waits until the socket is ready, and handles one read."""
        if self.closed:
            return
        poller = select.poll()
        poller.register(self.socket, select.POLLIN | (select.POLLOUT if self.send() else 0))
        poller.poll(1000 * timeout_s)
        self.receive()

    def send(self) -> bool:
        """Does not block. Returns whether it waits for the socket to become writable."""
        for frame in self._frames():
            self._output += frame
            if len(self._output) >= 1 << 18:
                break
        more = len(self._output) >= 1 << 18
        try:
            del self._output[:self.socket.send(self._output) if self._output else 0]
        except BlockingIOError:
            pass
        except OSError:
            self._output.clear()
            return False  # receive() reports it, after the responses that have arrived
        return more or bool(self._output)

    def receive(self) -> None:
        """Does not block."""
        try:
            chunk = self.socket.recv(1 << 18)
        except BlockingIOError:
            return
        except OSError:
            chunk = b""
        if not chunk:
            self._end_all()
            return
        self.received_bytes += len(chunk)
        data, position = self._input + chunk, 0
        while len(data) - position >= 9:
            first, flags, number = struct.unpack_from(">IBI", data, position)
            if (end := position + 9 + (first >> 8)) > len(data):
                break
            self._handle(first & 255, flags, number, data[position + 9:end])
            position = end
        self._input = data[position:]

    def close(self) -> None:
        self._end_all()
        self.socket.close()

    def __enter__(self) -> Connection:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _frames(self) -> Iterator[bytes]:
        """The frames that flow control permits. The state is current at each yield."""
        for stream in list(self._sending.values()) if len(self._output) < 1 << 18 else ():
            if stream._head:
                if self._started >= self._settings[MAX_CONCURRENT_STREAMS] or self._send_window <= 0:
                    return
                head, stream._head = stream._head, b""
                self._started += 1
                yield _frame(HEADERS, END_HEADERS, stream.id, head)
            while stream._unsent:
                size = min(FRAME_BYTES, self._send_window, self._settings[INITIAL_WINDOW_SIZE] + stream._credit)
                if size <= 0:
                    break
                part = stream._unsent.popleft()
                if len(part) > size:
                    stream._unsent.appendleft(part[size:])
                    part = part[:size]
                self._send_window -= len(part)
                stream._credit -= len(part)
                yield _frame(DATA, 0, stream.id, part)
            if not stream._unsent:
                del self._sending[stream.id]
                if stream._ends:
                    yield _frame(DATA, END_STREAM, stream.id)

    def _handle(self, kind: int, flags: int, number: int, payload: bytes) -> None:
        stream = self.streams.get(number)
        if kind == DATA:
            self._acknowledge(stream, len(payload))
            if stream:
                stream.received(payload)
        elif kind == HEADERS:
            assert flags & ~END_STREAM == END_HEADERS, "padding, priorities and CONTINUATION are not supported"
            headers = self._decoder.decode(payload)
            if stream and flags & END_STREAM:
                if stream.id in self._sending or not stream._ends:
                    self._output += _frame(RST_STREAM, 0, number, struct.pack(">I", CANCEL))
                self._end(stream, int(headers["grpc-status"]), urllib.parse.unquote(headers.get("grpc-message", "")))
        elif kind == RST_STREAM and stream:
            self._end(stream, UNAVAILABLE, f"stream reset with code {int.from_bytes(payload, 'big')}")
        elif kind == WINDOW_UPDATE and not number:
            self._send_window += int.from_bytes(payload, "big")
        elif kind == WINDOW_UPDATE and stream:
            stream._credit += int.from_bytes(payload, "big")
        elif kind == SETTINGS and not flags & ACK:
            self._settings |= {name: value for name, value in struct.iter_unpack(">HI", payload)}
            self._output += _frame(SETTINGS, ACK, 0)
        elif kind == PING and not flags & ACK:
            self._output += _frame(PING, ACK, 0, payload)

    def _acknowledge(self, stream: Stream | None, size: int) -> None:
        self._unacknowledged += size
        if self._unacknowledged > MAX_WINDOW // 2:
            self._output += _frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", self._unacknowledged))
            self._unacknowledged = 0
        if stream:
            stream._unacknowledged += size
            if stream._unacknowledged > self._window // 2:
                self._output += _frame(WINDOW_UPDATE, 0, stream.id, struct.pack(">I", stream._unacknowledged))
                stream._unacknowledged = 0

    def _end(self, stream: Stream, status: int, error: str) -> None:
        if self.streams.pop(stream.id, None):
            self._sending.pop(stream.id, None)
            self._started -= not stream._head
            stream.status, stream.error = status, error
            self.on_end(stream)

    def _end_all(self) -> None:
        self.closed = True
        for stream in list(self.streams.values()):
            self._end(stream, UNAVAILABLE, "connection closed")
