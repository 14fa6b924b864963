"""Runs a whole protocol for the core, and finds the code of a saved run again."""
