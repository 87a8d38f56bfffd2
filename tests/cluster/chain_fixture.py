"""A client of /v1/snapshot/chains that only follows the ids of the restore points."""
import secrets

from harness import PATIENCE_S, Answer, Node, wait_until

POINT_ID = slice(21, 37)  # in the heading of a backup file


class ChainClient:
    def __init__(self, query: str = "") -> None:
        self.id = secrets.token_hex(16)
        self.query = f"max_pause=5s&{query}".rstrip("&")
        self.point: str | None = None

    def request(self, node: Node, after: str | None = None) -> Answer:
        target = f"/v1/snapshot/chains/{self.id}?{self.query}" + (f"&after={after}" if after else "")

        def attempt() -> Answer | None:
            with node.client(PATIENCE_S) as client:
                response = client.request("POST", target)
            return None if response.status == 503 else response

        return wait_until(attempt, PATIENCE_S, "a restore point", 0.2)

    def advance(self, node: Node) -> Answer:
        """Starts the chain, or continues it, and stores the new point."""
        response = self.request(node, self.point)
        if response.status == 200:
            self.point = response.body[POINT_ID].hex()
        return response

    def close(self, node: Node) -> Answer:
        with node.client() as client:
            return client.request("DELETE", f"/v1/snapshot/chains/{self.id}")
