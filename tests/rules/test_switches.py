# SPDX-License-Identifier: BSD-2-Clause
"""No numbered rule may escape switches.py, however it is written."""
import itertools
import unittest

from switches import RuleError, Source


def read(body, before=""):
    return Source(f"{before}static bool\nf(void)\n{{\n\t{body}\n}}\n", itertools.count(1))


class Switches(unittest.TestCase):
    def test_each_rule_gets_a_switch_for_each_of_its_parts(self):
        for body, counts in (
            ("/* 1. A. */\n if (a) return true;\n /*\n * 2. B.\n */\n return b > 0;", [1, 2]),
            ("// 1. A.\n if (a) x(); else if (b) y(); else z();", [3]),
            ('/* 1. A. */\n x("/* 2. ; } */"); int n = 1; y = n; return true;', [1]),
            ("/* 1. A. */\n CORE_EACH(i, c) { x(); } if (a) y();", [2]),
            ("/* 1. A. */\n do x(); while (a); if (a) y();", [2]),
            ("for (;;) {\n /* 1. A. */\n if (a) break; } if (b) x();\n /* 2. B. */\n return false;", [1, 1]),
            ("/* It has priority\n * 0. That is no rule. */\n x();", []),
        ):
            with self.subTest(body):
                self.assertEqual([len(rule.switches) for rule in read(body).rules], counts)

    def test_a_switch_covers_the_whole_condition(self):
        self.assertIn("if (!rule_is_off(1) && (a || b)) x();", read("/* 1. A. */\n if (a || b) x();").render())

    def test_a_rule_that_cannot_be_switched_off_is_an_error(self):
        for body in (
            "/* 1. A. */",
            "/* 1. A. */\n int n = 1;",
            "/* 1. A. */\n return;",
            "x(); /* 1. A. */\n y();",
            "return a &&\n /* 1. A. */\n b;",
            "/* 1. A.\n * 2. B. */\n x();",
            "/* 1. A. */\n x();\n /* 1. B. */\n y();",
            "/* 1. A. */\n x();\n /* 2 B. */\n y();\n /* 3. C. */\n z();",
            "/* 1a. A. */\n x();",
            "/* 1) A. */\n x();",
            "/* Rule 1: A. */\n x();",
        ):
            with self.subTest(body), self.assertRaises(RuleError):
                read(body)
        with self.assertRaises(RuleError):
            read("x();", before="int n;\n/* 1. A. */\n")


if __name__ == "__main__":
    unittest.main()
