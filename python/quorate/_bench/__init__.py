"""Benchmarks, and fitting the simulator's costs to a live cluster."""
