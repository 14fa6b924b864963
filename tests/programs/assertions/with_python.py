"""For unittest and pytest. WHICH chooses the assertion that fails, and GOT is the wrong value."""

import os
import unittest


def answer(which):
    return int(os.environ["GOT"]) if os.environ["WHICH"] == which else 77


class Numbers(unittest.TestCase):
    def test_counts(self):
        print("ERROR retrying", os.environ["GOT"])
        self.assertEqual([answer("first")], [77])
        self.assertEqual([answer("second")], [77])

    def test_later(self):
        print("all is well")


if __name__ == "__main__":
    unittest.main()
