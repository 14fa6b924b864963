"""A generative test of the scripting API: see "Laws" in docs/internals/extend.md."""
