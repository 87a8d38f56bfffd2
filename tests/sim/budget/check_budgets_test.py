#!/usr/bin/env python3
"""Tests the comparison of costs with budgets."""
import unittest

from check_budgets import violations


def report(cost, budget):
    return "\n".join(violations({"put": {"allocations": cost}}, {"put": {"allocations": budget}}))


class Violations(unittest.TestCase):
    def test_small_differences_pass(self):
        for cost, budget in ((20, 20), (20.5, 20), (18, 20), (0.01, 0), (0, 0.01)):
            self.assertEqual(report(cost, budget), "")

    def test_a_higher_cost_fails(self):
        self.assertIn("allocations per put: 22 exceeds the budget of 20; look for", report(22, 20))
        self.assertIn("exceeds", report(0.1, 0))

    def test_a_stale_budget_or_a_broken_counter_fails(self):
        for cost in (15, 0):
            self.assertIn("lower the budget", report(cost, 20))

    def test_both_sides_need_every_count(self):
        self.assertEqual(list(violations({"get": {"allocations": 1}}, {"put": {"log_entries": 1}})),
                         ["allocations per get: 1 has no budget",
                          "log_entries per put: has a budget, but was not measured"])


if __name__ == "__main__":
    unittest.main()
