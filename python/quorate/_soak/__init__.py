"""Soak tests: live clusters under load, with killed processes and operator mistakes."""
