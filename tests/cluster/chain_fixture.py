"""A client of /v1/snapshot/chains that only follows the ids of the restore points."""
import secrets

from harness import PATIENCE_S, wait_until

POINT_ID = slice(21, 37)  # in the heading of a backup file


class ChainClient:
    def __init__(self, query=""):
        self.id = secrets.token_hex(16)
        self.query = f"max_pause=5s&{query}".rstrip("&")
        self.point = None

    def request(self, node, after=None):
        target = f"/v1/snapshot/chains/{self.id}?{self.query}" + (f"&after={after}" if after else "")

        def attempt():
            with node.client(PATIENCE_S) as client:
                response = client.request("POST", target)
            return response.status != 503 and response

        return wait_until(attempt, PATIENCE_S, "a restore point", 0.2)

    def advance(self, node):
        """Starts the chain, or continues it, and stores the new point."""
        response = self.request(node, self.point)
        if response.status == 200:
            self.point = response.body[POINT_ID].hex()
        return response

    def close(self, node):
        with node.client() as client:
            return client.request("DELETE", f"/v1/snapshot/chains/{self.id}")
