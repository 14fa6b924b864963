"""Clusters whose nodes an operator starts: connections, keys and backups."""
