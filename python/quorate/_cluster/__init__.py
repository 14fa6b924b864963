"""Cluster, Client, Plan and Workload, and their awaitable forms."""
