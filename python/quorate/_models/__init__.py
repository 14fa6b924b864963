"""Failure detectors, hash rings and quorum rules that work without a cluster."""
