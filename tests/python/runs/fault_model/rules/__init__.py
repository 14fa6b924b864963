"""The rules of docs/reference/faults.md for a class that pings, written from the manual alone.

The model follows a recorded run. It computes what each node does next, and when, and the record must agree.
The record only decides what the manual leaves open: random choices, and the order of simultaneous handlers.
Times are nanoseconds.

Begin with model.py. Its class `Model` has all the state, and takes methods from one class for each subject:

schedule.py   when steps happen: times, repeats and triggers
effects.py    what a step does, and how a fault ends
links.py      whether and when a message arrives
clocks.py     what a clock shows, and when a timer fires
choices.py    which nodes a selector, a role or a shape may choose
record.py     how a prediction is compared with the record

state.py has the parts of that state, and chance.py the rules for random times.
"""
