"""A property test of docs/reference/faults.md: a model of its rules judges runs of the simulator.

generator.py   draws a case, which is a few calls and plans
simulator.py   plays the case on a class that pings, and records the run
rules/         predicts the run from the case, and shares no code with the engine
compare.py     joins these, and shrinks a case in which they disagree
case.py        has the terms that all of them use

test_fault_model.py runs the first seeds. To run others:

python -m tests.python.runs.fault_model FIRST_SEED COUNT
"""
