"""What only the Go client has, such as contexts, is in its own unit tests."""
import unittest

from fixture import installed
from packages import GO_MODULE, ROOT, go


class GoOnly(unittest.TestCase):
    def test_unit_tests(self):
        go(installed().go_module, "test", "-vet=off", "-count=1", ".")  # the lint step runs go vet

    def test_the_module_has_the_licence_and_no_dependencies(self):
        self.assertEqual(go(installed().go_module, "list", "-m", "all"), GO_MODULE + "\n")
        self.assertEqual((installed().go_module / "LICENSE").read_text(), (ROOT / "LICENSE").read_text())
