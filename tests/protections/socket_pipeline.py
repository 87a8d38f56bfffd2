"""A pipeline for the protocols without flow control of their own: HTTP/1 and Redis."""
import socket

# Small buffers and segments leave unread responses with the node instead of the kernel.
RECEIVE_BUFFER_BYTES = 32 << 10
SEGMENT_BYTES = 1400


class SocketPipeline:
    def __init__(self, port: int, data: bytes) -> None:
        self.received_bytes = 0
        self.closed = False
        self._unsent = memoryview(data)
        self._socket = socket.socket()
        self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, RECEIVE_BUFFER_BYTES)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, SEGMENT_BYTES)
        self._socket.connect(("127.0.0.1", port))
        self._socket.setblocking(False)

    def write(self) -> None:
        try:
            while self._unsent:
                self._unsent = self._unsent[self._socket.send(self._unsent):]
        except BlockingIOError:
            pass
        except ConnectionError:
            self._unsent = memoryview(b"")

    def read(self) -> None:
        try:
            size = len(self._socket.recv(1 << 18))
        except BlockingIOError:
            return
        except ConnectionError:
            size = 0
        self.received_bytes += size
        self.closed = size == 0

    def close(self) -> None:
        self._socket.close()
