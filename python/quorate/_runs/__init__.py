"""Calls that make many runs, or repeat one: campaigns, sweeps, searches, replays and grades."""
