"""Carries the requests of the play page to a cluster of this process: by a widget, or by a local server."""
