"""Protocols and state machines that users write in Python, and the callbacks through which C runs them."""
