"""For type checkers. At run time, _moved.py provides this module."""

from quorate._soak.operator import Accidents as Accidents, accidents as accidents
